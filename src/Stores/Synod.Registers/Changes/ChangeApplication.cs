using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;
using Synod.Registers.Values;

namespace Synod.Registers.Changes;

/// <summary>Computes the next value of a register from the current one and the changes that wait.</summary>
internal sealed class ChangeApplication(
    RegisterOptions options, Configuration members, IChangeFunction function, ExpiryClock expiries,
    BallotSource ballots, RegisterMemory memory, WaitingPlaces places, Horizons horizons, WatchedKeys watches,
    TurnSlice slice)
{
    /// <summary>The most changes of one round. The register keeps all their outcomes until the next round.</summary>
    private const int ChangesMax = 128;

    /// <summary>A round takes no further change when the register stores more bytes of outcomes than this.</summary>
    private const int RoundOutcomeBytesMax = 64 << 10;

    /// <summary>A staged write lies beside the old content. Up to this length, that is no growth.</summary>
    private const int ShortWriteBytesMax = 1024;

    private readonly RegisterContent _content = new() { OutcomeBytesMax = options.OutcomeBytesMax };
    private readonly PayloadBuffers _buffers = new();

    /// <summary>Whether the content can have ended while this node was stopped. No change may use it then.</summary>
    private bool _mayHaveEnded;

    private bool _isContended;

    public TimeToLiveRules Times { get; } = new(options, function, expiries);

    private bool IsHeldLock => LockRules.IsLock(_content.Payload.GetValueOrDefault().Span);

    /// <summary>Applies the changes that wait to the value that phase 1 has found.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="key">The register. Its <see cref="KeyProposer.InRound"/> becomes the number of changes.</param>
    /// <param name="isContended">Whether the rounds of two nodes have met in the register.</param>
    /// <returns>The next value. It is the current one if nothing changes, and null if the register stays
    /// empty.</returns>
    public Value? Apply(Instant now, KeyProposer key, bool isContended)
    {
        _isContended = isContended;
        var current = key.Proposer.Value;
        Check.That(_content.TryRead(current));
        var round = key.Proposer.Ballot.Round;
        _mayHaveEnded = _content.Date != 0 && expiries.AwaitsTimeOfDay(now);
        var writes = RenewTombstone(key, round) || RemoveIfExpired(now, key, round)
            || Times.TryAddDate(now, key, _content);
        var pending = key.Pending;
        var oldestOwn = OldestOwn(pending);
        key.InRound = 0;
        while (key.InRound < pending.Length && key.InRound < ChangesMax && pending[key.InRound].Wish != PeerWish.Turn
            && (key.InRound == 0 || (_content.KeptBytes <= RoundOutcomeBytesMax && !slice.IsOver())))
        {
            ref var change = ref pending[key.InRound];
            if (!_mayHaveEnded && TimeToLiveRules.LacksAge(now, key, _content.ExpiryStamp)
                && Times.ReadsTimeToLive(change))
            {
                if (key.InRound > 0 && !change.PrecedesPrepare)
                {
                    break; // The next round asks the peers for the age.
                }
                Times.Restart(now, key, _content);
                writes = true;
            }
            key.InRound++;
            change.AwaitsTimeOfDay = _mayHaveEnded;
            if (change.IsChange)
            {
                change.ForgetBelow = change.Request is null ? change.ForgetBelow : oldestOwn;
                writes |= Apply(now, key, round, ref change);
                // A minority can hold an earlier attempt in which the change has written. Only a value under a higher
                // ballot prevents that attempt from being chosen later, so an empty register gets a tombstone.
                writes |= current is null && change.MayHaveHappened;
                if (change.IsOvertakenOwn)
                {
                    break; // The later changes of this node must not happen before this one.
                }
            }
        }
        if (!writes)
        {
            return current;
        }
        _content.ForgetFormer(members);
        return _content.Write();
    }

    /// <summary>
    /// Gives new numbers to this node's changes that the chosen value of a register has overtaken. No node can apply
    /// them under their old numbers any more.
    /// </summary>
    /// <remarks>
    /// The value must be chosen. A value that phase 1 has found can still disappear, and then another node could apply
    /// a forwarded change under its old number too.
    /// </remarks>
    public void Renumber(KeyProposer key)
    {
        Check.That(_content.TryRead(key.Proposer.Value));
        foreach (ref var change in key.Pending)
        {
            if (change.IsChange && change.Request is not null
                && (Find(change.Id, out var last) is { } kept
                    ? kept.Status == KeptStatus.NotDone : last >= change.Id.Sequence))
            {
                change.Renumber(ballots);
            }
        }
    }

    /// <summary>Returns the state of a register for a client's read.</summary>
    public static RegisterView View(Instant now, ReadOnlySpan<byte> key, ulong hash, Value? value, AgeReports ages)
    {
        if (value is not { } present)
        {
            return default;
        }
        Check.That(ContentHead.TryRead(present.Span, out var head));
        return new RegisterView(
            head.HasPayload
                ? present.Bytes[head.Transactions.End..] : (ReadOnlyMemory<byte>?)null, head.Version, 0,
            ages.Remaining(now, key, hash, head.TimeToLive, head.ExpiryStamp));
    }

    /// <summary>Whether the register stores a change from the same node and incarnation.</summary>
    public bool Keeps(Value? value, in ChangeId id)
    {
        Check.That(_content.TryRead(value));
        foreach (ref readonly var kept in _content.Kept)
        {
            if (kept.Id.HasSameOrigin(id))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether this node may propose the removal of a register with this value.</summary>
    public bool HasExpired(Instant now, ReadOnlySpan<byte> key, ulong hash, in Value value) =>
        ContentHead.TryRead(value.Span, out var head)
        && expiries.HasExpired(now, key, hash, head.ExpiryStamp, head.TimeToLive, head.Date);

    /// <summary>The bytes for the change function; null for a step without them.</summary>
    public static ReadOnlyMemory<byte>? ChangeOf(in PendingChange change) => !change.IsStep ? change.Change
        : TransactionCodec.TryRead(change.Change, out TransactionStep step) && step.Kind == StepKind.Lock
            ? step.Data?.Bytes : null;

    private RegisterView View(Instant now, KeyProposer key, ulong next) => new(
        _content.Payload, _content.Version, next,
        key.Ages.Remaining(now, key.Key.Span, key.Hash, _content.TimeToLive, _content.ExpiryStamp));

    /// <summary>The lowest sequence of a change whose client still waits.</summary>
    public static ulong OldestOwn(ReadOnlySpan<PendingChange> pending)
    {
        var oldest = ulong.MaxValue;
        foreach (ref readonly var change in pending)
        {
            if (change.IsChange && change.Request is not null)
            {
                oldest = Math.Min(oldest, change.Id.Sequence);
            }
        }
        return oldest;
    }

    /// <summary>
    /// Replaces a tombstone that a majority can have removed without this node or another voter. It hides the dead
    /// value of that voter, and its version shows a watch that the register can have changed.
    /// </summary>
    private bool RenewTombstone(KeyProposer key, ulong round)
    {
        if (horizons.IsDead(key.Proposer.ValueBallot, key.Horizon))
        {
            var version = NextVersion(round);
            Check.That(_content.TryRead(null)); // The changes in a dead value may never have happened.
            _content.Version = version;
            return true;
        }
        return RenewForWatches(key, round);
    }

    private bool RenewForWatches(KeyProposer key, ulong round)
    {
        // A lock has fixed the version of its write. That write would lower a renewed version.
        var isLocked = _content.Transactions.Intent is not null;
        if (_content.Version != 0 || isLocked || !watches.HasOlder(key.Hash, horizons.Rises))
        {
            return false;
        }
        _content.Version = NextVersion(round);
        return true;
    }

    private bool RemoveIfExpired(Instant now, KeyProposer key, ulong round)
    {
        // A transaction relies on the content while its intent is there.
        if (!expiries.HasExpired(now, key.Key.Span, key.Hash, _content.ExpiryStamp, _content.TimeToLive, _content.Date)
            || _content.Transactions.Intent is not null)
        {
            return false;
        }
        _content.Version = NextVersion(round);
        _content.Delete();
        return true;
    }

    /// <summary>Applies one change. Returns whether it has changed the content.</summary>
    private bool Apply(Instant now, KeyProposer key, ulong round, ref PendingChange change)
    {
        if (IsKnown(ref change))
        {
            return false;
        }
        if (function is ValueChanges && change.Request is null && ChangeOf(change) is { } forwarded
            && !ValueChanges.Understands(forwarded.Span))
        {
            change.Status = ChangeStatus.Declined; // An application lacks the code for the commands of Redis.
            return false;
        }
        if (change.IsStep)
        {
            return ApplyStep(now, key, round, ref change);
        }
        if (_mayHaveEnded)
        {
            return AwaitTimeOfDay(ref change);
        }

        var claimant = new Claimant(Claim.Change, change.Id.Node);
        if (_content.Transactions.Intent is not null)
        {
            return Block(now, key, claimant, ref change);
        }
        var version = NextVersion(round);
        if (!TryCompute(now, key, version, change.Change.Span, ref change, out var result))
        {
            return KeepNotDone(change);
        }
        if (Times.AwaitsDate(now, result))
        {
            return AwaitTimeOfDay(ref change);
        }
        if (result.Contender.Id != 0)
        {
            Leave(key, claimant); // Behind a transaction, the change was not known as that of a contender.
            claimant = new Claimant(Claim.Contender, change.Id.Node, result.Contender.Id);
            _isContended |= !result.Writes;
        }

        if (result.Writes && places.IsBehind(now, key.Hash, claimant, change.Arrival, IsHeldLock))
        {
            return Block(now, key, claimant, ref change);
        }

        (change.Status, change.Outcome) = (ChangeStatus.Done, result.Outcome);
        if (claimant.Claim == Claim.Contender && !result.Writes)
        {
            places.KeepRefused(now, key.Hash, claimant, change.Arrival, result.Contender.ReturnsWithin);
        }
        else
        {
            Leave(key, claimant);
        }

        if (!result.Writes)
        {
            return KeepNotDone(change);
        }

        Write(now, key, result, version);
        _content.Keep(new KeptChange(change.Id, KeptStatus.Done, result.Outcome), change.ForgetBelow);
        return true;
    }

    /// <summary>
    /// Applies a step of a transaction. Only a write changes the version, so a lock disturbs no watch.
    /// </summary>
    private bool ApplyStep(Instant now, KeyProposer key, ulong round, ref PendingChange change)
    {
        var (state, reply) = (_content.Transactions, default(StepReply));
        if (!TransactionCodec.TryRead(change.Change, out TransactionStep step))
        {
            change.Status = ChangeStatus.Failed;
            return KeepNotDone(change);
        }
        if (step.Kind == StepKind.Lock)
        {
            // Any transaction can set a time to live, which needs the time of day for its date.
            if (_mayHaveEnded || expiries.AwaitsDates(now))
            {
                return AwaitTimeOfDay(ref change);
            }
            Claimant? claimant = TransactionCodec.Waits(change.Change.Span) ? new(Claim.Lock, change.Id.Node) : null;
            if (state.Obstacle is not null || places.IsBehind(now, key.Hash, claimant, change.Arrival, IsHeldLock))
            {
                return Block(now, key, claimant, ref change);
            }

            if (claimant is { } waited)
            {
                places.Leave(key.Hash, waited); // The end of the transaction wakes the next request.
            }

            if (key.Proposer.Value is null && memory.RefusesTombstones)
            {
                (change.Status, change.Outcome) = (ChangeStatus.TooLarge, RegisterMemory.Refusal);
                return KeepNotDone(change);
            }
            var (version, result) = (NextVersion(round), default(ChangeResult));
            if (step.Data is { } bytes && !TryCompute(now, key, version, bytes.Span, ref change, out result))
            {
                return KeepNotDone(change);
            }
            step = step with { Data = result.Writes ? TransactionCodec.Encode(result, version) : default(Value?) };
            reply = new StepReply(StepAnswer.Done, result.Writes, version, result.Outcome);
        }
        else if (step.Kind == StepKind.Stage && TransactionCodec.TryRead(step.Data!.Value, out var staged, out _)
            && !Fits(staged, ref change))
        {
            return KeepNotDone(change);
        }
        else if (step.Kind == StepKind.Inspect)
        {
            var list = state.WriteOf(step.Transaction) is { } own
                && TransactionCodec.TryRead(own, out var inspected, out _) ? inspected.Payload : null;
            change.Outcome = TransactionCodec.Encode(new StepReply(StepAnswer.Done, Data: list.GetValueOrDefault()));
            change.Status = ChangeStatus.Done;
            return KeepNotDone(change);
        }
        var answer = state.Step(step, out var next, out var write);
        reply = answer == StepAnswer.Done ? reply
            : new StepReply(answer, Data: state.KeysOf(step.Transaction).GetValueOrDefault().Bytes);
        (change.Status, change.Outcome) = (ChangeStatus.Done, TransactionCodec.Encode(reply));
        if (answer != StepAnswer.Done || (state.IsEmpty && next.IsEmpty))
        {
            return KeepNotDone(change);
        }
        _content.Transactions = next;
        if (write is { } decided && TransactionCodec.TryRead(decided, out var written, out var writtenVersion))
        {
            Write(now, key, written, writtenVersion);
        }
        RemoveIfExpired(now, key, round); // Otherwise a series of locks could keep the content alive.
        RenewForWatches(key, round); // The next change of this round can be that of a watching client.
        _content.Keep(new KeptChange(change.Id, KeptStatus.Done, change.Outcome), change.ForgetBelow);
        return true;
    }

    private void Leave(KeyProposer key, Claimant claimant) =>
        key.CallsNext = places.Leave(key.Hash, claimant) ?? key.CallsNext;

    private bool Block(Instant now, KeyProposer key, Claimant? claimant, ref PendingChange change)
    {
        if (claimant is { } waiting)
        {
            places.KeepBlocked(now, key.Hash, waiting, change.Arrival);
        }

        change.Status = ChangeStatus.Blocked;
        change.Outcome = _content.Transactions.Obstacle is { } obstacle ? TransactionCodec.Encode(obstacle) : default;
        return KeepNotDone(change);
    }

    private bool AwaitTimeOfDay(ref PendingChange change)
    {
        change.Status = ChangeStatus.Blocked;
        change.Outcome = TransactionExchange.AwaitsTimeOfDay;
        return KeepNotDone(change);
    }

    /// <summary>Runs the change function. If the result must not be used, the change gets its status.</summary>
    private bool TryCompute(
        Instant now, KeyProposer key, ulong version, ReadOnlySpan<byte> bytes, ref PendingChange change,
        out ChangeResult result)
    {
        try
        {
            result = function.Apply(View(now, key, version) with { Buffers = _buffers }, bytes);
        }
#pragma warning disable CA1031 // A change that always fails must not stop one node after the other.
        catch (Exception)
#pragma warning restore CA1031
        {
            (change.Status, result) = (ChangeStatus.Failed, default);
            return false;
        }
        return Fits(result, ref change);
    }

    private bool Fits(in ChangeResult result, ref PendingChange change)
    {
        if (result.Outcome.Length > options.OutcomeBytesMax
            || (result.Writes && result.Payload?.Length > options.PayloadBytesMax))
        {
            (change.Status, change.Outcome) = (ChangeStatus.TooLarge, default);
            return false;
        }
        var replaced = change.IsStep && result.Payload?.Length > ShortWriteBytesMax ? null : _content.Payload;
        if (memory.Refuses(replaced, result) && change.Request is not ChangeRequest { IgnoresMemoryLimit: true })
        {
            (change.Status, change.Outcome) = (ChangeStatus.TooLarge, RegisterMemory.Refusal);
            return false;
        }
        return true;
    }

    private void Write(Instant now, KeyProposer key, in ChangeResult result, ulong version)
    {
        _content.Version = version;
        _content.Payload = result.Payload;
        if (result.Payload is null || result.Expiry == ExpiryChange.Clear)
        {
            _content.ClearTimeToLive();
        }
        else if (result.Expiry == ExpiryChange.Set)
        {
            Times.Set(now, key, _content, result.TimeToLive);
        }
    }

    /// <summary>
    /// Stores that a change has written nothing, if the change was forwarded. Another copy of it could still reach the
    /// node that received it, and write there later. A contended register stores every change, because a node can
    /// forward only to a register that has one of its changes.
    /// </summary>
    private bool KeepNotDone(in PendingChange change)
    {
        var isForwarded = change.WasForwarded || change.Request is null;
        if (!isForwarded && !_isContended)
        {
            return false;
        }
        _content.Keep(new KeptChange(change.Id, KeptStatus.NotDone, default), change.ForgetBelow);
        return true;
    }

    /// <summary>
    /// Whether the register shows that the change was already applied, or that it never will be. Without this check, a
    /// change that is proposed twice would be applied twice.
    /// </summary>
    private bool IsKnown(ref PendingChange change)
    {
        if (Find(change.Id, out var last) is { } kept)
        {
            (change.Status, change.Outcome) = (kept.Status switch
            {
                KeptStatus.Done => ChangeStatus.Done,
                KeptStatus.OutcomeRemoved => ChangeStatus.OutcomeRemoved,
                _ => ChangeStatus.Overtaken,
            }, kept.Outcome);
            return true;
        }
        if (change.Request is not null && change.FirstRound <= horizons.Highest && change.RisesBefore != horizons.Rises)
        {
            // A majority can have applied the change, and removed the register without asking this node.
            (change.Status, change.Outcome) = (ChangeStatus.OutcomeRemoved, default);
            return true;
        }
        if (last == 0 && change.Request is null)
        {
            // The register may have been removed and created again since the change was forwarded. Its record of the
            // change is then lost, so this node declines the change. The other node proposes its first change of a
            // register itself. Later changes are compared with that one.
            change.Status = ChangeStatus.Declined;
            return true;
        }
        change.Status = last < change.Id.Sequence ? ChangeStatus.Waiting : ChangeStatus.Overtaken;
        return change.Status == ChangeStatus.Overtaken;
    }

    /// <summary>Finds a change among those that the register stores.</summary>
    /// <param name="id">The change.</param>
    /// <param name="last">
    /// If the change is not found: the highest number of a change of the same node; 0 if there is none.
    /// </param>
    private KeptChange? Find(in ChangeId id, out ulong last)
    {
        last = 0;
        foreach (ref readonly var kept in _content.Kept)
        {
            if (kept.Id == id)
            {
                return kept;
            }
            if (kept.Id.Node == id.Node)
            {
                var isLater = kept.Id.Incarnation > id.Incarnation;
                last = Math.Max(last, isLater ? ulong.MaxValue : kept.Id.HasSameOrigin(id) ? kept.Id.Sequence : 0);
            }
        }
        return null;
    }

    private ulong NextVersion(ulong round) => Math.Max(_content.Version, round) + 1;
}

using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;
using Synod.Registers.Values;

namespace Synod.Registers.Changes;

/// <summary>Computes the next value of a register from the current one and the changes that wait.</summary>
internal sealed class ChangeApplication
{
    /// <summary>The most changes of one round. The register keeps all their outcomes until the next round.</summary>
    private const int ChangesMax = 128;

    /// <summary>A round takes no further change when the register stores more bytes of outcomes than this.</summary>
    private const int RoundOutcomeBytesMax = 64 << 10;

    private readonly RegisterContext _context;
    private readonly WaitingPlaces _places;
    private readonly ChangeComputation _computation;
    private readonly ContentUpkeep _upkeep;

    /// <summary>All parts work on this content. It is valid only during one call, which begins by reading it.</summary>
    private readonly RegisterContent _content;

    /// <summary>Whether the content can have ended while this node was stopped. No change may use it then.</summary>
    private bool _mayHaveEnded;

    public ChangeApplication(RegisterContext context, IChangeFunction function, WaitingPlaces places)
    {
        _context = context;
        _places = places;
        _content = new RegisterContent { OutcomeBytesMax = context.Options.OutcomeBytesMax };
        _computation = new ChangeComputation(_content, function, context.Options, context.Memory);
        _upkeep = new ContentUpkeep(_content, context.Horizons, context.Watches, context.Expiries);
        Records = new ChangeRecords(_content, context.Ballots, context.Horizons);
        Times = new TimeToLiveRules(context.Options, function, context.Expiries);
    }

    public ChangeRecords Records { get; }

    public TimeToLiveRules Times { get; }

    private bool IsHeldLock => LockRules.IsLock(_content.Payload.GetValueOrDefault().Span);

    /// <summary>Applies the changes that wait to the value that phase 1 has found.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="key">The register. Its <see cref="KeyProposer.InRound"/> becomes the number of changes.</param>
    /// <param name="isContended">Whether the rounds of two nodes have met in the register.</param>
    /// <returns>The next value. It is the current one if nothing changes, and null if the register stays
    /// empty.</returns>
    public Value? Apply(Instant now, KeyProposer key, bool isContended)
    {
        Records.IsContended = isContended;
        var current = key.Proposer.Value;
        Check.That(_content.TryRead(current));
        var round = key.Proposer.Ballot.Round;
        _mayHaveEnded = _content.Date != 0 && _context.Expiries.AwaitsTimeOfDay(now);
        var writes = _upkeep.RenewTombstone(key, round) || _upkeep.RemoveIfExpired(now, key, round)
            || Times.TryAddDate(now, key, _content);
        var pending = key.Pending;
        var oldestOwn = ChangeRecords.OldestOwn(pending);
        key.InRound = 0;
        while (key.InRound < pending.Length && key.InRound < ChangesMax && pending[key.InRound].Wish != PeerWish.Turn
            && (key.InRound == 0 || HasRoomForChange()))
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
        Check.That(key.InRound > 0 || pending.IsEmpty || pending[0].Wish == PeerWish.Turn); // Otherwise it would spin.
        if (!writes)
        {
            return current;
        }
        _content.ForgetFormer(_context.Members);
        return _content.Write();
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

    /// <summary>Whether this node may propose the removal of a register with this value.</summary>
    public bool HasExpired(Instant now, ReadOnlySpan<byte> key, ulong hash, in Value value) =>
        ContentHead.TryRead(value.Span, out var head)
        && _context.Expiries.HasExpired(now, key, hash, head.ExpiryStamp, head.TimeToLive, head.Date);

    private bool HasRoomForChange() => _content.KeptBytes <= RoundOutcomeBytesMax && !_context.Slice.IsOver();

    /// <summary>Applies one change. Returns whether it has changed the content.</summary>
    private bool Apply(Instant now, KeyProposer key, ulong round, ref PendingChange change)
    {
        if (Records.IsKnown(ref change))
        {
            return false;
        }
        if (!_computation.Understands(change))
        {
            change.Status = ChangeStatus.Declined;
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
        var version = _content.NextVersion(round);
        if (!_computation.TryCompute(now, key, version, change.Change.Span, ref change, out var result))
        {
            return Records.KeepNotDone(change);
        }
        if (Times.AwaitsDate(now, result))
        {
            return AwaitTimeOfDay(ref change);
        }
        if (result.Contender.Id != 0)
        {
            Leave(key, claimant); // Behind a transaction, the change was not known as that of a contender.
            claimant = new Claimant(Claim.Contender, change.Id.Node, result.Contender.Id);
            Records.IsContended |= !result.Writes;
        }

        if (result.Writes && _places.IsBehind(now, key.Hash, claimant, change.Arrival, IsHeldLock))
        {
            return Block(now, key, claimant, ref change);
        }

        (change.Status, change.Outcome) = (ChangeStatus.Done, result.Outcome);
        if (claimant.Claim == Claim.Contender && !result.Writes)
        {
            _places.KeepRefused(now, key.Hash, claimant, change.Arrival, result.Contender.ReturnsWithin);
        }
        else
        {
            Leave(key, claimant);
        }

        if (!result.Writes)
        {
            return Records.KeepNotDone(change);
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
            return Records.KeepNotDone(change);
        }
        if (step.Kind == StepKind.Lock)
        {
            // Any transaction can set a time to live, which needs the time of day for its date.
            if (_mayHaveEnded || _context.Expiries.AwaitsDates(now))
            {
                return AwaitTimeOfDay(ref change);
            }
            Claimant? claimant = TransactionCodec.Waits(change.Change.Span) ? new(Claim.Lock, change.Id.Node) : null;
            if (state.Obstacle is not null || _places.IsBehind(now, key.Hash, claimant, change.Arrival, IsHeldLock))
            {
                return Block(now, key, claimant, ref change);
            }

            if (claimant is { } waited)
            {
                _places.Leave(key.Hash, waited); // The end of the transaction wakes the next request.
            }

            if (key.Proposer.Value is null && _context.Memory.RefusesTombstones)
            {
                (change.Status, change.Outcome) = (ChangeStatus.TooLarge, RegisterMemory.Refusal);
                return Records.KeepNotDone(change);
            }
            var (version, result) = (_content.NextVersion(round), default(ChangeResult));
            if (step.Data is { } bytes
                && !_computation.TryCompute(now, key, version, bytes.Span, ref change, out result))
            {
                return Records.KeepNotDone(change);
            }
            step = step with { Data = result.Writes ? TransactionCodec.Encode(result, version) : default(Value?) };
            reply = new StepReply(StepAnswer.Done, result.Writes, version, result.Outcome);
        }
        else if (step.Kind == StepKind.Stage && TransactionCodec.TryRead(step.Data!.Value, out var staged, out _)
            && !_computation.Fits(staged, ref change))
        {
            return Records.KeepNotDone(change);
        }
        else if (step.Kind == StepKind.Inspect)
        {
            var list = state.WriteOf(step.Transaction) is { } own
                && TransactionCodec.TryRead(own, out var inspected, out _) ? inspected.Payload : null;
            change.Outcome = TransactionCodec.Encode(new StepReply(StepAnswer.Done, Data: list.GetValueOrDefault()));
            change.Status = ChangeStatus.Done;
            return Records.KeepNotDone(change);
        }
        var answer = state.Step(step, out var next, out var write);
        reply = answer == StepAnswer.Done ? reply
            : new StepReply(answer, Data: state.KeysOf(step.Transaction).GetValueOrDefault().Bytes);
        (change.Status, change.Outcome) = (ChangeStatus.Done, TransactionCodec.Encode(reply));
        if (answer != StepAnswer.Done || (state.IsEmpty && next.IsEmpty))
        {
            return Records.KeepNotDone(change);
        }
        _content.Transactions = next;
        if (write is { } decided && TransactionCodec.TryRead(decided, out var written, out var writtenVersion))
        {
            Write(now, key, written, writtenVersion);
        }
        _upkeep.RemoveIfExpired(now, key, round); // Otherwise a series of locks could keep the content alive.
        _upkeep.RenewForWatches(key, round); // The next change of this round can be that of a watching client.
        _content.Keep(new KeptChange(change.Id, KeptStatus.Done, change.Outcome), change.ForgetBelow);
        return true;
    }

    private void Leave(KeyProposer key, Claimant claimant) =>
        key.CallsNext = _places.Leave(key.Hash, claimant) ?? key.CallsNext;

    private bool Block(Instant now, KeyProposer key, Claimant? claimant, ref PendingChange change)
    {
        if (claimant is { } waiting)
        {
            _places.KeepBlocked(now, key.Hash, waiting, change.Arrival);
        }

        change.Status = ChangeStatus.Blocked;
        change.Outcome = _content.Transactions.Obstacle is { } obstacle ? TransactionCodec.Encode(obstacle) : default;
        return Records.KeepNotDone(change);
    }

    private bool AwaitTimeOfDay(ref PendingChange change)
    {
        change.Status = ChangeStatus.Blocked;
        change.Outcome = TransactionExchange.AwaitsTimeOfDay;
        return Records.KeepNotDone(change);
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
}

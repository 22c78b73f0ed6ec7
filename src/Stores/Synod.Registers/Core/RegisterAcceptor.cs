using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Copies;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;
using Synod.Registers.Scans;
using Synod.Registers.Storage;
using Synod.Registers.Transactions;
using StoredRegister = Synod.Registers.Storage.RegisterView;

namespace Synod.Registers.Core;

/// <summary>
/// The acceptor of this node for all registers. A reply may be sent only after the record of the register's state is
/// durable. The promise of a Prepare has no record of its own, because the ballot mark covers it.
/// </summary>
internal sealed class RegisterAcceptor(
    NodeId self, RegisterOptions options, RegisterTable table, RecordOutbox records, ExpiryClock expiries, ulong floor)
{
    private const int RestoredPerTurn = 4096;

    /// <summary>The memory that a time to live takes beside its register.</summary>
    private const int ExpiryBytes = 192;

    /// <summary>
    /// Above this, promises without a value are removed early. Otherwise refused changes would fill the memory.
    /// </summary>
    private const int WithoutValueBytesMax = 4 << 20;

    /// <summary>A tombstone that has waited before waits only this part of the usual time, for the links.</summary>
    private const int SecondWaitDivisor = 20;

    private readonly RegisterContent _content = new();
    private readonly RemovalQueue _withoutValue = new();
    private byte[]? _restoredUpTo = [];
    private RegisterFloor _floor = new(floor);

    /// <summary>Every register counts as promised up to this ballot, also those that the acceptor holds.</summary>
    private Ballot _refused;

    /// <summary>The deleted registers that this acceptor holds.</summary>
    public RemovalQueue Tombstones { get; } = new();

    /// <summary>What replaces the tombstones that were removed without an absent voter.</summary>
    public Horizons Horizons { get; } = new(records);

    public RecentValues Recent { get; } = new();

    /// <summary>The digests of the accepted registers, durable or not.</summary>
    public DigestTree Digests => table.Digests;

    /// <summary>The counts and marks of the accepted registers, durable or not.</summary>
    public RegisterIndex Index => table.Index!;

    /// <summary>The memory of the registers, their times to live and their pending removals.</summary>
    public long Bytes => table.Bytes + ((long)expiries.Count * ExpiryBytes) + Tombstones.Bytes;

    /// <summary>The bytes that the journal has got since the start.</summary>
    public long JournalBytes => records.Bytes;

    /// <summary>Every register that this acceptor does not hold counts as promised up to this round.</summary>
    public ulong Floor => _floor.Round;

    /// <summary>The highest round that this acceptor has promised in any register.</summary>
    public ulong HighestRound => Math.Max(table.HighestRound, Floor);

    /// <summary>Since the last change of members, the acceptor refuses every ballot up to this round.</summary>
    public ulong RefusedUpTo { get; private set; }

    /// <summary>The current time; the owner sets it in each turn.</summary>
    public Instant Now { get; set; }

    /// <summary>Raised counts then wait in memory, because deletions need the rest of the journal.</summary>
    public bool IsDiskFull { get; set; }

    /// <summary>Learns of the intents and commit records that this acceptor holds.</summary>
    public TransactionExchange? Transactions { get; set; }

    /// <summary>One for each other member. They learn of the times to live that this acceptor gets late.</summary>
    public AgeCatchUp[] AgeCatchUps { get; set; } = [];

    /// <summary>Whether <see cref="Transactions"/> has learnt of all that was recovered from the disk.</summary>
    public bool HasRestored => _restoredUpTo is null;

    private TimeSpan SecondWait => options.RemoveAfter / SecondWaitDivisor;

    /// <summary>What a register stores about transactions, durable or not.</summary>
    public TransactionState TransactionsOf(ReadOnlySpan<byte> key) =>
        table.TryView(key, out var register) && ContentHead.TryRead(register.Value, out var head)
        && head.TransactionBytes > 0
        && TransactionCodec.TryRead(register.Value[head.Transactions].ToArray(), out TransactionState state)
            ? state : default;

    /// <summary>The state of a register, durable or not.</summary>
    public RegisterState Find(ReadOnlySpan<byte> key)
    {
        if (!table.TryView(key, out var register))
        {
            return _floor.Absent;
        }
        return StateOf(register) with { AcceptedValue = register.Accepted.IsNone ? null : Recent.CopyOf(register) };
    }

    /// <summary>
    /// Like <see cref="Find"/>, but without a copy. The caller must keep no part of the value, because the next change
    /// of the register overwrites it.
    /// </summary>
    public RegisterState Peek(ReadOnlySpan<byte> key) => table.TryView(key, out var register)
        ? StateOf(register) with { AcceptedValue = table.PeekValue(key) }
        : _floor.Absent;

    /// <summary>The transaction that must end before a register can be locked, durable or not.</summary>
    public Ballot? ObstacleOf(ReadOnlySpan<byte> key) =>
        RegisterContent.TransactionsOf(table.PeekValue(key)).Obstacle?.Transaction;

    /// <summary>A register without a copy, durable or not; empty if there is none. Any change invalidates it.</summary>
    public StoredRegister View(ReadOnlySpan<byte> key) => table.TryView(key, out var register) ? register : default;

    /// <summary>The length of a register's value, durable or not.</summary>
    public int LengthOf(ReadOnlySpan<byte> key) => table.TryView(key, out var register) ? register.Value.Length : 0;

    /// <summary>The ballot of a register's value, durable or not.</summary>
    public Ballot AcceptedOf(ReadOnlySpan<byte> key) =>
        table.TryView(key, out var register) ? register.Accepted : Ballot.None;

    /// <summary>
    /// Refuses every ballot up to a round, in all registers. The caller has recorded it
    /// (<see cref="Membership.MembershipState"/>).
    /// </summary>
    public void RefuseUpTo(ulong round)
    {
        RefusedUpTo = Math.Max(RefusedUpTo, round);
        PromiseAll(round);
    }

    /// <summary>
    /// Promises a round in all registers. A node that starts does so with its ballot mark. Otherwise it would break the
    /// promises that it had only in memory.
    /// </summary>
    public void PromiseAll(ulong round)
    {
        _floor = _floor.AtLeast(round);
        _refused = Ballot.Max(_refused, new RegisterFloor(round).Absent.Promised);
    }

    /// <summary>Finds a deleted register.</summary>
    /// <param name="key">The key.</param>
    /// <param name="tombstone">The ballot of its tombstone.</param>
    /// <param name="version">The version of its tombstone.</param>
    /// <returns>False if the register does not exist or has content.</returns>
    public bool TryFindTombstone(ReadOnlySpan<byte> key, out Ballot tombstone, out ulong version)
    {
        table.TryView(key, out var register);
        ContentHead.TryRead(register.Value, out var head);
        (tombstone, version) = (register.Accepted, head.Version);
        return !tombstone.IsNone && head.IsTombstone;
    }

    /// <summary>Removes a deleted register, unless there is a later change.</summary>
    public void Step(ReadOnlySpan<byte> key, ulong hash, in Collect collect)
    {
        if (table.TryView(key, out var register) && _floor.TryCollect(StateOf(register), collect, out var next))
        {
            Remove(key, hash, next);
        }
    }

    /// <summary>
    /// A change has left a register empty, so this acceptor may hold a promise without a value. It removes the register
    /// later. Otherwise every change of a missing key that writes nothing would use memory forever.
    /// </summary>
    /// <remarks>
    /// The removal raises the floor. An immediate removal would raise it above ballots that are on their way.
    /// </remarks>
    public void ForgetLater(ReadOnlySpan<byte> key)
    {
        if (table.TryView(key, out var register) && register.Accepted.IsNone)
        {
            _withoutValue.Add(new EmptyRegister(key.ToArray(), KeyHash.Of(key), 0), Now + options.RemoveAfter);
        }
    }

    /// <summary>Removes registers without a value whose time has come.</summary>
    /// <returns>When the next removal is due.</returns>
    public Instant ForgetPromises()
    {
        while (_withoutValue.TryTake(
            _withoutValue.Bytes > WithoutValueBytesMax ? _withoutValue.Next : Now, out var register))
        {
            if (table.TryView(register.Key.Span, out var held) && _floor.TryForget(StateOf(held), out var next))
            {
                Remove(register.Key.Span, register.Hash, next);
            }
        }
        return _withoutValue.Next;
    }

    /// <summary>The record after which the state of the key is durable.</summary>
    public ulong RecordOf(ulong hash) => records.RecordOf(hash);

    /// <summary>Whether the state of the key is durable.</summary>
    public bool IsDurable(ulong hash) => records.RecordOf(hash) <= records.PersistedUpTo;

    /// <summary>The last durable record.</summary>
    public ulong PersistedUpTo => records.PersistedUpTo;

    /// <summary>The record after which all states are durable.</summary>
    public ulong NewestRecord => records.LastRecord + (records.HasOpenRecord ? 1UL : 0);

    /// <inheritdoc cref="VisitRequest.Run"/>
    public byte[]? Run(VisitRequest visit) => visit.Run(table);

    /// <summary>Lists accepted registers in the order of their keys.</summary>
    /// <param name="prefix">All keys begin with it.</param>
    /// <param name="from">The first possible key of the list.</param>
    /// <param name="countMax">The most entries.</param>
    /// <param name="bytesMax">The list ends when its keys have more bytes.</param>
    /// <param name="entries">Receives the entries.</param>
    /// <returns>Whether the list reaches the last key with the prefix.</returns>
    public bool List(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int countMax, int bytesMax, List<ScanEntry> entries)
    {
        var position = table.Seek(from.SequenceCompareTo(prefix) < 0 ? prefix : from, inclusive: true);
        while (position.Leaf != 0)
        {
            var register = table.View(position);
            if (!register.Key.StartsWith(prefix))
            {
                return true;
            }
            if (entries.Count >= countMax || bytesMax < 0)
            {
                return false;
            }
            if (!register.Accepted.IsNone)
            {
                bytesMax -= register.Key.Length;
                entries.Add(ScanEntry.Of(register.Key, register.Accepted, register.Value));
            }
            position = table.Next(position);
        }
        return true;
    }

    /// <summary>
    /// Finds the recovered registers that expire or are deleted. A node can have millions, so each turn examines only a
    /// part.
    /// </summary>
    /// <returns>Whether there are more.</returns>
    public bool RestoreExpiries()
    {
        if (_restoredUpTo is not { } after)
        {
            return false;
        }
        var position = table.Seek(after, inclusive: true);
        for (var i = 0; i < RestoredPerTurn && position.Leaf != 0; i++)
        {
            var register = table.View(position);
            if (register.Accepted.IsNone)
            {
                ForgetLater(register.Key);
            }
            else if (ContentHead.TryRead(register.Value, out var head)
                && (head.TimeToLive != 0 || !head.HasPayload || head.TransactionBytes > 0))
            {
                // A tombstone has waited before the restart. Otherwise frequent restarts would keep all of them.
                Observe(register.Key, KeyHash.Of(register.Key), head, SecondWait);
            }
            position = table.Next(position);
        }
        _restoredUpTo = position.Leaf == 0 ? null : table.View(position).Key.ToArray();
        return _restoredUpTo is not null;
    }

    /// <summary>Answers a Prepare. A promise may count only when a durable ballot mark covers it.</summary>
    /// <param name="key">The register.</param>
    /// <param name="prepare">The request.</param>
    /// <param name="known">
    /// What the proposer has accepted. If the acceptor has the same value, the promise does not copy it.
    /// </param>
    public Reply Step(ReadOnlySpan<byte> key, in Prepare prepare, in Report known)
    {
        var state = table.TryView(key, out var register) ? StateOf(register) : _floor.Absent;
        var reply = state.Step(self, prepare, out var next);
        if (next.Promised != state.Promised)
        {
            table.SetPromise(key, next.Promised);
        }
        return reply.AcceptedBallot.IsNone ? reply : reply with { AcceptedValue = ValueOf(register, known) };
    }

    /// <summary>See <see cref="PatchRule.OfAccept"/>.</summary>
    public PatchVerdict Judge(
        ReadOnlySpan<byte> key, Ballot ballot, in Patch patch, bool isConditional, out Reply reply)
    {
        var state = table.TryView(key, out var register) ? StateOf(register) : _floor.Absent;
        return PatchRule.OfAccept(state, self, ballot, patch, isConditional, out reply);
    }

    /// <inheritdoc cref="RegisterTable.TryResolve"/>
    public bool TryResolve(ReadOnlySpan<byte> key, in Patch patch, out ReadOnlyMemory<byte> value)
    {
        Check.That(table.TryView(key, out var register));
        return table.TryResolve(register, patch, out value);
    }

    /// <summary>
    /// Answers an Accept. With a basis, it is a <see cref="ConditionalAccept"/>. The journal gets a patch in place of
    /// the value if this acceptor holds its base. No reference to the value stays.
    /// </summary>
    /// <returns>False if no correct proposer sends it.</returns>
    public bool TryStep(
        ReadOnlySpan<byte> key, ulong hash, in Accept accept, out Reply reply, Ballot? basis = null,
        Patch? patch = null)
    {
        reply = default;
        var value = accept.Value.Span;
        var state = table.TryView(key, out var register) ? StateOf(register) : _floor.Absent;
        var isRepeated = accept.Ballot == register.Accepted;
        if (!ContentHead.TryRead(value, out var head) || (isRepeated && !value.SequenceEqual(register.Value))
            || !_content.TryRead(accept.Value))
        {
            return false;
        }
        if (basis is { } known && HorizonRule.RefusesBasis(known, register.Accepted, Horizons.State.OfAbsent))
        {
            // The proposer has missed a deletion.
            reply = new Reply(ReplyKind.Nack, self, accept.Ballot, state.Promised, Ballot.None, null);
            return true;
        }
        state = isRepeated ? state with { AcceptedValue = accept.Value } : state;
        reply = basis is null
            ? state.Step(self, accept, out var next)
            : state.Step(self, new ConditionalAccept(accept, basis.Value), out next);
        if (next.Promised != state.Promised || next.AcceptedBallot != state.AcceptedBallot)
        {
            // Each change of members writes all tombstones again. If that prolonged their wait, none might be removed.
            var keepsWait = head.IsTombstone && value.SequenceEqual(register.Value) && Tombstones.Contains(key, hash);
            var holdsBase = patch is not null && PatchRule.Fits(state.AcceptedBallot, patch.Value);
            table.Set(key, next);
            records.Add(key, hash, next, holdsBase ? patch : null);
            if (Transactions is { HasBlocked: true })
            {
                Transactions.Accepted(key, hash, _content.Transactions);
            }
            // A tombstone without a change is no deletion. It mostly replaces a value whose removal a voter has missed.
            var removeAfter = head.KeptBytes == 0 ? SecondWait : options.RemoveAfter;
            if (!keepsWait && Observe(key, hash, head, removeAfter))
            {
                records.AddExpiresSince(expiries.RunningTime(Now) + 1);
                if (!ExpiryStamp.IsOf(head.ExpiryStamp, accept.Ballot))
                {
                    AcceptedLate(key, hash);
                }
            }
        }
        return true;
    }

    public AgeCatchUp? AgeCatchUpWith(NodeId peer)
    {
        foreach (var ages in AgeCatchUps)
        {
            if (ages.Peer == peer)
            {
                return ages;
            }
        }
        return null;
    }

    /// <summary>Records a raised count. The journal has no entry for a count without the register's state.</summary>
    public void RecordAge(ReadOnlySpan<byte> key)
    {
        if (table.TryView(key, out var register) && expiries.SinceOf(key, register.Value) is { } since)
        {
            records.Add(KeyHash.Of(key), register);
            records.AddExpiresSince(since);
        }
    }

    /// <returns>The record after which the present counts survive a restart.</returns>
    public ulong RecordRunningTime()
    {
        records.AddRunningTime(expiries.RunningTime(Now));
        return NewestRecord;
    }

    /// <summary>Reports what was accepted.</summary>
    /// <param name="key">The register.</param>
    /// <param name="known">
    /// What the requesting node has accepted. If the acceptor has the same value, the report does not copy it.
    /// </param>
    public Report Report(ReadOnlySpan<byte> key, in Report known)
    {
        table.TryView(key, out var register);
        return new Report(self, register.Accepted, register.Accepted.IsNone ? null : ValueOf(register, known));
    }

    /// <summary>Whether a value of a peer is well-formed.</summary>
    public bool IsSound(Value? value) => _content.TryRead(value);

    private void AcceptedLate(ReadOnlySpan<byte> key, ulong hash)
    {
        expiries.AcceptedLate(Now, key, hash);
        foreach (var ages in AgeCatchUps)
        {
            ages.Add(key);
        }
    }

    private void Remove(ReadOnlySpan<byte> key, ulong hash, RegisterFloor next)
    {
        // The floor replaces the promise, so it must not be recorded after the removal.
        if (next != _floor)
        {
            records.AddFloor(next.Round);
            _floor = next;
        }
        table.Remove(key);
        records.AddRemoved(key, hash);
    }

    /// <returns>Whether the value has a time to live that this node did not know.</returns>
    private bool Observe(ReadOnlySpan<byte> key, ulong hash, in ContentHead head, TimeSpan removeAfter)
    {
        if (head.TransactionBytes > 0)
        {
            Transactions?.Found(key, hash);
        }
        else if (!head.HasPayload)
        {
            Tombstones.Add(new EmptyRegister(key.ToArray(), hash, 0), Now + removeAfter);
        }
        return expiries.Accepted(Now, key, hash, head);
    }

    /// <summary>The state with an empty value, because the rules for votes do not depend on the value.</summary>
    private RegisterState StateOf(in StoredRegister register) => new(
        Ballot.Max(register.Promised, _refused), register.Accepted, register.Accepted.IsNone ? null : default(Value));

    private Value ValueOf(in StoredRegister register, in Report known) =>
        register.Accepted == known.AcceptedBallot
        ? known.AcceptedValue.GetValueOrDefault()
        : Recent.CopyOf(register);
}

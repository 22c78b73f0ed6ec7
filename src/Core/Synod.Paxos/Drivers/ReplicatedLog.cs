using Synod.Paxos.Codec;
using Synod.Paxos.Multi;

namespace Synod.Paxos.Drivers;

/// <summary>
/// One member of a replicated state machine. It drives a <see cref="Replica"/>: it recovers it, stores its records
/// before the messages that depend on them leave, applies its decrees, and replaces old decrees by snapshots.
/// </summary>
public sealed class ReplicatedLog : Driver
{
    /// <summary>The length of the longest result of <see cref="IStateMachine.Save"/>.</summary>
    public const int StateBytesMax = 256 << 20;

    /// <summary>
    /// The most commands that are sent at once to one peer. A UDP socket of Linux holds 208 KiB by default, and counts
    /// about 1 KiB more for each frame. It drops the end of a longer burst, and each loss delays the next repetition.
    /// </summary>
    internal const int BurstCommandsMax = 128;

    /// <summary>The most bytes of those commands. A catch-up can exceed it by one command.</summary>
    internal const int BurstBytesMax = 64 << 10;

    private const int NumberingBytesMax = 64;

    private readonly Replica _replica;
    private readonly ReplicaOutput _output = new();
    private readonly AppliedState _state;
    private readonly OwnCommands _commands;
    private readonly OwnReads _reads;
    private readonly SnapshotUploads _uploads;
    private readonly SnapshotDownload _download;

    /// <summary>The snapshot in the store. The replica has all later decrees in memory.</summary>
    private Snapshot _snapshot;

    /// <summary>Starts the member that a store belongs to, and brings the machine to the stored state.</summary>
    /// <param name="store">A store that <see cref="Driver.Format"/> has prepared.</param>
    /// <param name="transport">The connection to the other members.</param>
    /// <param name="machine">At the first start it must be empty. Later starts replace its state.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="InvalidOperationException">The store is empty, or belongs to a register.</exception>
    /// <exception cref="FormatException">A record is damaged, missing, or from a later release.</exception>
    public ReplicatedLog(IRecordStore store, ITransport transport, IStateMachine machine, DriverOptions? options = null)
        : base(store, transport, options)
    {
        ArgumentNullException.ThrowIfNull(machine);
        _replica = new Replica(Self, Cluster, ReplicaOptionsOf(Options));
        _state = new AppliedState(machine);
        _commands = new OwnCommands(_replica, _output, Store.Life, Options);
        _reads = new OwnReads(_replica, _output, Store.Life);
        _uploads = new SnapshotUploads(Links, Options);
        _download = new SnapshotDownload(Links, Options);
        _snapshot = Recover();
    }

    /// <summary>The leader, as this member believes, or <see cref="NodeId.None"/>. Read it between turns.</summary>
    public NodeId Leader => _replica.Leader;

    /// <summary>
    /// Has every member apply a command, at most once. Any member can propose. Requests that are open at the same time
    /// take effect in any order.
    /// </summary>
    /// <param name="command">At most <see cref="Driver.ValueBytesMax"/> bytes. They are copied.</param>
    /// <param name="ended">Is called once, with the result of <see cref="IStateMachine.Apply"/> or a failure.</param>
    /// <exception cref="InvalidOperationException">Too many requests are open, or the driver has stopped.</exception>
    public void Propose(Value command, Action<Outcome> ended)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(command.Length, ValueBytesMax);
        var copy = new Value(command.Bytes.ToArray());
        Submit(request => _commands.Add(request, copy), ended);
    }

    /// <summary>Reads the machine when it has every command that was done before this call, on any member.</summary>
    /// <param name="query">Reads the machine, and does not change it. An exception fails only this request.</param>
    /// <param name="ended">Is called once, with the result of the query or a failure.</param>
    /// <exception cref="InvalidOperationException">Too many requests are open, or the driver has stopped.</exception>
    public void Read(Func<Value> query, Action<Outcome> ended)
    {
        ArgumentNullException.ThrowIfNull(query);
        Submit(request => _reads.Add(request, query), ended);
    }

    private protected override void Step(NodeId sender, object message)
    {
        ContentChecks.OfLog(message);
        switch (message)
        {
            case PieceRequest request:
                _uploads.Step(Now, sender, request);
                return;
            case SnapshotPiece piece:
                _download.Step(Now, sender, piece, _replica.ChosenUpTo);
                return;
            case Registers.Prepare or Registers.Accept or Registers.Reply:
                throw new FormatException("Its sender runs a register, but this member runs a log.");
        }
        var from = new Sender(sender, Cluster.IncarnationOf(sender), Cluster.Number);
        ReplicaMessages.Step(_replica, Now, from, message, _output);
    }

    private protected override bool Finish()
    {
        var isInstalled = TryInstall();
        _replica.CatchUpPaused = _download.Continue(Now);
        _commands.Send(Now);
        _reads.Ask(Now);
        // This member's own vote counts only after the write, and can lead to further records.
        while (CarryOut(isInstalled))
        {
            isInstalled = false;
            _replica.Persisted(Now, _output.LastRecord, _output);
        }
        return _commands.CanNumber || _reads.CanAsk;
    }

    private protected override string? ExplainLag()
    {
        if (_download.Progress is var (bytes, total))
        {
            return $"This member downloads a snapshot, and has {bytes} of {total} bytes.";
        }
        return _replica.KnownChosen > _replica.ChosenUpTo
            ? $"This member is catching up, and has {_replica.ChosenUpTo} of {_replica.KnownChosen} slots."
            : null;
    }

    private static ReplicaOptions ReplicaOptionsOf(DriverOptions options) => new()
    {
        ElectionTimeout = options.FailureTimeout,
        HeartbeatInterval = options.FailureTimeout / 10,
        RetransmitInterval = options.RepeatInterval,
        CommandBytesMax = ValueBytesMax + NumberingBytesMax,
        PromisePageBytesMax = ValueBytesMax,
        WindowSlots = BurstCommandsMax,
        WindowBytesMax = BurstBytesMax,
        CatchUpSlotsMax = BurstCommandsMax,
        CatchUpBytesMax = BurstBytesMax,
        // Decrees leave memory only when a snapshot has them, so the store is never read for a peer.
        LogTailSlotsMax = int.MaxValue,
        LogTailBytesMax = long.MaxValue,
    };

    private Snapshot Recover()
    {
        var records = Store.TakeRecovered();
        if (records.Exists(static record => record is not (SnapshotPiece or StateRecord)))
        {
            throw MemberStore.OfOtherKind();
        }
        var snapshot = Snapshot.Join(records.OfType<SnapshotPiece>()) ?? StoreEmptyState();
        _state.Restore(snapshot);
        if (snapshot.Slot > Slot.Zero)
        {
            _replica.RecoverSnapshot(snapshot.Slot);
        }
        var number = 0UL;
        foreach (var state in records.OfType<StateRecord>())
        {
            number++;
            _replica.Recover(state, number, _output);
            if (state.Kind is StateRecordKind.ChosenUpTo or StateRecordKind.Jumped && _replica.ChosenUpTo < state.Slot)
            {
                throw new FormatException(
                    $"The store has lost records: it had slot {state.Slot}, but ends at slot {_replica.ChosenUpTo}.");
            }
            Apply();
            _output.Clear();
        }
        _output.ContinueAfter(number);
        return snapshot;
    }

    /// <summary>Otherwise a later start on a used machine would apply the stored commands a second time.</summary>
    private Snapshot StoreEmptyState()
    {
        var empty = _state.Save();
        Store.Append(empty.Pieces().Cast<object>());
        return empty;
    }

    private bool TryInstall()
    {
        if (_download.TakeComplete() is not { } snapshot || !_replica.InstallSnapshot(Now, snapshot.Slot, _output))
        {
            return false;
        }
        _state.Restore(snapshot);
        _commands.FailSettled(_state);
        Report($"A snapshot of slot {snapshot.Slot} was installed.");
        return true;
    }

    /// <returns>Whether records were written.</returns>
    private bool CarryOut(bool needsSnapshot)
    {
        _replica.Finish(Now, Draw, _output);
        Check.That(_replica.NextConfiguration is null);
        Apply();
        _reads.Answer(_state.Slot);

        // A leader's Accepts depend on no record. They leave first, so that all members write at the same time.
        var persisted = _output.LastRecord - (ulong)_output.Records.Count;
        Send(outgoing => outgoing.AfterRecord <= persisted);
        var hasRecords = _output.Records.Count > 0;
        if (needsSnapshot || (hasRecords && Store.IsSnapshotDue))
        {
            StoreSnapshot();
        }
        else if (hasRecords)
        {
            Store.Append(_output.Records.Cast<object>());
        }
        Send(outgoing => outgoing.AfterRecord > persisted);

        _output.JournalReads.ForEach(read => _uploads.Offer(Now, read.To, _snapshot));
        _uploads.Send();
        _output.Events.ForEach(happened => Report(Describe(happened)));
        _output.Clear();
        return hasRecords;
    }

    private void Apply()
    {
        // A snapshot that was installed in this turn already contains the first decrees of the output.
        foreach (var chosen in _output.Decrees.Where(chosen => chosen.Slot > _state.Slot))
        {
            if (_state.Apply(chosen) is var (command, result))
            {
                _commands.Applied(command, result);
            }
        }
    }

    private void Send(Func<Outgoing, bool> mayLeave)
    {
        foreach (var outgoing in _output.Outgoing.Where(mayLeave))
        {
            Links.Send(outgoing.To, ReplicaMessages.Find(_output, outgoing));
        }
    }

    /// <summary>Writes the whole present state in place of all records, including those of this turn.</summary>
    private void StoreSnapshot()
    {
        Check.That(_state.Slot == _replica.ChosenUpTo);
        var previous = _snapshot.Slot;
        _snapshot = _state.Save();
        Store.Replace([.. _snapshot.Pieces(), .. _replica.RecordsAfterChosen()]);
        // The decrees since the previous snapshot stay, so that a peer that is a little behind needs no snapshot.
        _uploads.DropUnused(Now);
        _replica.Forget(_uploads.Slots.Aggregate(previous, Slot.Min));
    }

    private static string Describe(ReplicaEvent happened) => happened.Kind switch
    {
        ReplicaEventKind.CampaignStarted => $"This member campaigns with the ballot {happened.Ballot}.",
        ReplicaEventKind.LeadershipTaken => "This member leads.",
        ReplicaEventKind.FollowingLeader => $"This member follows {happened.Node}.",
        ReplicaEventKind.LeaderLost => "This member knows no leader.",
        _ => $"{happened.Kind}: ballot {happened.Ballot}, member {happened.Node}.",
    };
}

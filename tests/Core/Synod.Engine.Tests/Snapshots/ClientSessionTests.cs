using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Tests;

/// <summary>Client sessions on two replicas of one log, and on a whole node.</summary>
public sealed class ClientSessionTests
{
    private readonly ByteBlocks _blocks = new();
    private readonly ReplicatedState _first = new(0, new CallCounter());
    private readonly ReplicatedState _second = new(0, new CallCounter());
    private ulong _slot;
    private ulong _sequence;

    public ClientSessionTests() => Apply(EnvelopeKind.OpenSession, 1, 77, [], _first, _second);

    [Fact]
    public void A_retry_has_the_same_bytes_on_every_replica_and_does_not_run()
    {
        var session = Open();
        var outcome = Command(session, 1, _first, _second);
        Assert.Equal([1], outcome.Outcome!.ToBytes().ToArray());
        Command(session, 2, _first, _second);

        var retry = Command(session, 1, _first, _second);
        Assert.Equal([1], Assert.IsType<KeptOutcome>(retry.Outcome).ToBytes().ToArray());
        Assert.Equal((2ul, 2ul), (_first.Machine.EffectSum, _second.Machine.EffectSum));
    }

    [Fact]
    public void A_retry_after_the_install_of_a_snapshot_has_the_same_bytes()
    {
        var session = Open();
        Command(session, 1, _first);

        var cursor = _first.OpenCursor(1, new Configuration(1, [new NodeId(1)], QuorumSystem.Majority(1)));
        var installer = new StateInstaller(new CallCounter());
        while (!cursor.IsAtEnd)
        {
            installer.Take(cursor.Next(1 << 16));
        }
        installer.End();
        Assert.Null(installer.Error);
        _second.Install(installer);

        Assert.Equal([1], Assert.IsType<KeptOutcome>(Command(session, 1, _second).Outcome).ToBytes().ToArray());
        Assert.Equal(1ul, _second.Machine.EffectSum);
    }

    /// <summary>
    /// A state machine on disk keeps effects, and not outcomes. The command must still not run again.
    /// </summary>
    [Fact]
    public void A_command_whose_effects_were_stored_before_a_restart_runs_no_more_and_its_outcome_is_forgotten()
    {
        var restarted = new ReplicatedState(0, new CallCounter { DurableUpTo = new Slot(3) });
        _slot = 0;
        Apply(EnvelopeKind.OpenSession, 1, 77, [], restarted);
        Apply(EnvelopeKind.OpenClientSession, 1, ++_sequence, Bytes(_slot + 1, 0), restarted);
        Assert.Null(Command(2, 1, restarted).Outcome);
        Assert.Equal(AppliedKind.OutcomeForgotten, Command(2, 1, restarted).Kind);
        Assert.Equal(0ul, restarted.Machine.EffectSum);
    }

    [Fact]
    public void Commands_of_a_session_in_use_keep_it_in_a_full_table()
    {
        var session = Open();
        while (_first.Sessions.Clients.Count < ClientSessionTable.SessionsMax)
        {
            Open();
        }
        Command(session, 1, _first, _second);
        Assert.Equal(_slot, _first.Sessions.Clients.Find(session)!.UsedAt);
        Open(); // It replaces the session that was not used for longest.
        Assert.Equal(ClientSessionTable.SessionsMax, _first.Sessions.Clients.Count);
        Assert.NotNull(_first.Sessions.Clients.Find(session));
    }

    [Fact]
    public void A_whole_node_answers_retries_also_after_a_restart()
    {
        var node = new WholeNode();
        node.Begin();
        var opening = new RecordedOpening();
        node.Node.Submit(opening);
        node.RunUntil("the session is open", () => opening.Ended.Count == 1);

        Assert.IsNotType<KeptOutcome>(Ended(node, new RecordedCommand(opening.Session, 1)).Outcome);
        var effects = node.Node.State.Machine.EffectSum;
        Assert.IsType<KeptOutcome>(Ended(node, new RecordedCommand(opening.Session, 1)).Outcome);
        Assert.Equal(effects, node.Node.State.Machine.EffectSum);

        node = new WholeNode(before: node);
        Assert.IsType<KeptOutcome>(Ended(node, new RecordedCommand(opening.Session, 1)).Outcome);
        Assert.Equal(effects, node.Node.State.Machine.EffectSum);
    }

    [Fact]
    public void Commands_of_forgotten_numbers_and_of_unknown_or_closed_sessions_fail_and_do_not_run()
    {
        var node = new WholeNode();
        node.Begin();
        var opening = new RecordedOpening();
        node.Node.Submit(opening);
        node.RunUntil("the session is open", () => opening.Ended.Count == 1);
        Assert.Null(
            Ended(node, new RecordedCommand(opening.Session, ClientSessionTable.OutcomesMax + 1)).Ended.Failure);
        var effects = node.Node.State.Machine.EffectSum;

        Assert.Equal(Failure.OutcomeForgotten, Ended(node, new RecordedCommand(opening.Session, 1)).Ended.Failure);
        Assert.Equal(Failure.OutcomeForgotten, Ended(node, new RecordedCommand(opening.Session + 1, 1)).Ended.Failure);
        var closing = new RecordedClosing(opening.Session);
        node.Node.Submit(closing);
        node.RunUntil("the session is closed", () => closing.Ended.Count == 1);
        Assert.Null(closing.Ended.Failure);
        Assert.Equal(Failure.OutcomeForgotten, Ended(node, new RecordedCommand(opening.Session, 99)).Ended.Failure);
        Assert.Equal(effects, node.Node.State.Machine.EffectSum);
    }

    [Fact]
    public void An_opening_in_a_full_table_replaces_the_session_that_was_not_used_for_longest()
    {
        var node = new WholeNode();
        node.Begin();
        var openings =
            Enumerable.Range(0, ClientSessionTable.SessionsMax + 1).Select(static _ => new RecordedOpening()).ToList();
        openings.ForEach(node.Node.Submit);
        node.RunUntil("all openings have ended", () => openings.All(opening => opening.Ended.Count == 1));
        Assert.All(openings, static opening => Assert.Null(opening.Ended.Failure));
        Assert.Equal(
            Failure.OutcomeForgotten, Ended(node, new RecordedCommand(openings[0].Session, 1)).Ended.Failure);
        Assert.Null(Ended(node, new RecordedCommand(openings[1].Session, 1)).Ended.Failure);
    }

    [Fact]
    public void The_longest_command_leaves_room_for_the_clients_id()
    {
        const int most = 4096;
        var node = new WholeNode(options => options with { Replica = options.Replica with { CommandBytesMax = most } });
        node.Begin();
        var opening = new RecordedOpening();
        node.Node.Submit(opening);
        node.RunUntil("the session is open", () => opening.Ended.Count == 1);
        var frame = WholeNode.PutOf(1000).Command.Length - 1000;
        var longest = most - CommandEnvelope.Length - ClientCommandId.Length - frame;
        Assert.Null(Ended(node, new RecordedCommand(opening.Session, 1, longest)).Ended.Failure);
        Assert.Equal(
            Failure.LimitExceeded, Ended(node, new RecordedCommand(opening.Session, 2, longest + 1)).Ended.Failure);
    }

    [Fact]
    public void A_session_of_another_cluster_has_another_id_in_the_same_slot()
    {
        var ids = new List<ulong>();
        for (var seed = 1ul; seed <= 2; seed++)
        {
            var node = new WholeNode(seed: seed);
            node.Begin();
            var opening = new RecordedOpening();
            node.Node.Submit(opening);
            node.RunUntil("the session is open", () => opening.Ended.Count == 1);
            ids.Add(opening.Session);
        }
        Assert.NotEqual(ids[0], ids[1]);
    }

    private static RecordedCommand Ended(WholeNode node, RecordedCommand command)
    {
        node.Node.Submit(command);
        node.RunUntil("the command has ended", () => command.Ended.Count == 1);
        return command;
    }

    private ulong Open()
    {
        var opened = Apply(EnvelopeKind.OpenClientSession, 1, ++_sequence, Bytes(_slot + 1, 0), _first, _second);
        return Assert.IsType<ClientSessionOutcome>(opened.Outcome).Session;
    }

    private AppliedDecree Command(ulong session, ulong sequence, params ReplicatedState[] replicas) =>
        Apply(EnvelopeKind.ClientCommand, 1, ++_sequence, Bytes(session, sequence), replicas);

    private static byte[] Bytes(ulong session, ulong sequence) => new ClientCommandId(session, sequence).Prepend([9]);

    /// <summary>Applies the next decree, and expects the same from all replicas.</summary>
    private AppliedDecree Apply(
        EnvelopeKind kind, ulong session, ulong sequence, byte[] command, params ReplicatedState[] replicas)
    {
        var value = new Value(new CommandEnvelope(kind, session, sequence, 1).Wrap(command, _blocks));
        var decree = new LearnedDecree(new Slot(++_slot), new Decree(DecreeKind.Command, value));
        // The client waits at the last replica only.
        var applied = replicas.Select((replica, i) => replica.Apply(decree, _ => i == replicas.Length - 1)).ToList();
        Assert.All(applied, each => Assert.Equal(applied[^1].Kind, each.Kind));
        Assert.All(
            applied, each => Assert.Equal(applied[^1].Outcome?.ToBytes().ToArray(), each.Outcome?.ToBytes().ToArray()));
        return applied[^1];
    }

    private sealed class RecordedOpening : OpenClientSessionRequest
    {
        public Endings Ended { get; } = new();

        public ulong Session { get; private set; }

        public override void Opened(ulong session)
        {
            Session = session;
            Ended.Add(null);
        }

        public override void Fail(Failure failure) => Ended.Add(failure);
    }

    private sealed class RecordedClosing(ulong session) : CloseClientSessionRequest(session)
    {
        public Endings Ended { get; } = new();

        public override void Closed() => Ended.Add(null);

        public override void Fail(Failure failure) => Ended.Add(failure);
    }

    private sealed class RecordedCommand : CommandRequest
    {
        public RecordedCommand(ulong session, ulong sequence, int valueBytes = 1)
            : base(WholeNode.PutOf(valueBytes).Command) => Client = new ClientCommandId(session, sequence);

        public Endings Ended { get; } = new();

        public Outcome? Outcome { get; private set; }

        public override void Applied(Outcome outcome, IStateMachine state)
        {
            Outcome = outcome;
            Ended.Add(null);
        }

        public override void Fail(Failure failure) => Ended.Add(failure);
    }

    /// <summary>Counts its commands. The outcome is the count.</summary>
    private sealed class CallCounter : IStateMachine, ISnapshotCursor, ISnapshotBuilder
    {
        private byte _count;

        public Slot DurableUpTo { get; init; }

        public ulong EffectSum => _count;

        public byte FormatVersion => 1;

        public long Written => 1;

        public long Taken => 1;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
        {
            Assert.Equal([9], command.ToArray());
            _count++;
            return wantOutcome ? new Count(_count) : null;
        }

        public ISnapshotCursor OpenSnapshot() => this;

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => new CallCounter();

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            into.U8(_count);
            return false;
        }

        public void Close()
        {
        }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            _count = slice.Span[0];
            return null;
        }

        public IStateMachine? Finish() => this;

        private sealed class Count(byte count) : Outcome
        {
            public override ReadOnlyMemory<byte> ToBytes() => new[] { count };
        }
    }
}

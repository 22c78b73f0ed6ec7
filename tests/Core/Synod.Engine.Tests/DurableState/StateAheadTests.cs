using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>After a power failure, a voter's state is ahead of its journal, and the other voter needs it.</summary>
public sealed class StateAheadTests
{
    private const int Members = 4;
    private const int RoundsMax = 6000;
    private static readonly TimeSpan RoundStep = TimeSpan.FromMilliseconds(20);

    private readonly Machine[] _machines = [.. Enumerable.Range(1, Members).Select(static id => new Machine((uint)id))];
    private Instant _now = new(1_000_000_000);
    private ulong _seed = 7;

    private IEnumerable<Machine> Running => _machines.Where(static machine => machine.Node is not null);

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Two_of_three_voters_serve_again(bool missesChangeOfMembers, bool isAhead)
    {
        var (leader, behind) = RestartTwo(missesChangeOfMembers, isAhead);

        RunUntil("the state is copied", () => behind.Node!.State.Machine.EffectSum == leader.File.Total);
        Count(leader);
        Kill(behind);
        Start(behind);
        Count(behind);
        Pass(seconds: 5);
        Assert.All(Running, static machine => Assert.Equal(104UL, machine.Node!.State.Machine.EffectSum));
    }

    [Fact]
    public void The_copy_waits_until_no_member_can_run_the_last_release()
    {
        var (leader, behind) = RestartTwo(missesChangeOfMembers: true, isAhead: true);
        var gate = leader.Node!.Membership.Gate;
        gate.IsInUse = true;

        Pass(seconds: 10);
        Assert.NotEqual(leader.File.Total, behind.Node!.State.Machine.EffectSum);

        gate.Open();
        RunUntil("the state is copied", () => behind.Node.State.Machine.EffectSum == leader.File.Total);
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(7, false)]
    [InlineData(8, true)]
    public void A_header_can_only_be_ahead_of_its_own_slot(ulong aheadUpTo, bool isRead)
    {
        var writer = new ByteWriter();
        new SnapshotHeader(1, 0, 1, [new(1)], new Slot(7), 0) { AheadUpTo = new Slot(aheadUpTo) }.Write(writer);
        var whole = new ByteReader(writer.Memory);
        var cut = new ByteReader(writer.Memory[..^1]);

        var header = SnapshotHeader.Read(ref whole, SnapshotHeader.FormatVersion);

        Assert.Equal(isRead ? new Slot(aheadUpTo) : null, header?.AheadUpTo);
        Assert.Null(SnapshotHeader.Read(ref cut, SnapshotHeader.FormatVersion));
    }

    private (Machine Leader, Machine Behind) RestartTwo(bool missesChangeOfMembers, bool isAhead)
    {
        Array.ForEach(_machines, Start);
        Count(_machines[0]);
        var leader = _machines.Single(machine => machine.Id == _machines[0].Node!.Status.Leader);
        var others = _machines.Where(machine => machine != leader).ToArray();
        var (behind, lost, removed) = (others[0], others[1], others[2]);
        Pass(seconds: 5);
        if (missesChangeOfMembers)
        {
            Kill(behind);
        }
        leader.Node!.Submit(new Removal(leader.Node.Membership.List!.Find(removed.Id)!.PublicId));
        RunUntil("the member is removed", () => leader.Node.Configuration.Voters.Count == 3);
        Kill(removed);
        Pass(seconds: 5);
        Kill(behind);
        for (var i = 0; i < 100; i++)
        {
            Count(leader);
        }
        Pass(seconds: 5);
        Count(leader);
        Pass(seconds: isAhead ? 0 : 5);

        Kill(lost);
        Kill(leader);
        Start(leader);
        Start(behind);

        Assert.Equal(isAhead, leader.Node.State.IsAhead);
        return (leader, behind);
    }

    private void Start(Machine machine)
    {
        var options = new NodeOptions
        {
            Self = machine.Id,
            ClusterId = 1,
            Identity = machine.Identity,
            Members = [.. _machines.Select(static m => new InitialMember(m.Id, m.Name, [$"http://{m.Name}"]))],
            Snapshots = new SnapshotOptions { EveryDecrees = 20, TailDecrees = 0 },
        };
        if (machine.Directory is null)
        {
            machine.Directory = new DataDirectory(new MemoryDisk());
            machine.Directory.Save(
                DirectoryRecord.Fresh(machine.Identity, 1, machine.Id, machine.Name) with
                {
                    Active = true,
                    Members = [.. _machines.Select(static each => new MemberIdentity(each.Id, each.Identity))],
                },
                static () => { });
        }
        machine.Peers = new ScriptedPeers
        {
            OnSentOnLane = (to, lane, frame) =>
                Post(PeerEventKind.Frame, machine, _machines[to.Number - 1], lane, frame),
        };
        var journal = new JournalOptions
        {
            Identity = machine.Identity,
            SegmentBytes = 1 << 18,
            BatchBytesMax = 1 << 16,
            WriteBytesMax = 1 << 16,
        };
        machine.Node = new StateMachineNode(
            options, new StoredCounter(machine.File), new StateMachineService(),
            new NodeEnvironment(
                machine.Directory, journal, machine.Peers, new WholeNode.QuietObserver(), _seed++,
                new NodeWakes(static () => { }, static () => { }, static () => { })));
        var opening = machine.Node.OpenJournal(machine.Journal.Reopened(), machine.Snapshots.Reopened());
        while (!opening.Step())
        {
            Assert.Null(machine.Node.Fault);
        }
        machine.Node.Start(opening, machine.Journal);
        Link(machine, PeerEventKind.LinkUp);
    }

    private void Kill(Machine machine)
    {
        machine.Node = null;
        Link(machine, PeerEventKind.LinkDown);
    }

    private void Link(Machine machine, PeerEventKind kind)
    {
        foreach (var peer in Running.Where(peer => peer != machine))
        {
            foreach (var lane in Enum.GetValues<PeerLane>())
            {
                Post(kind, machine, peer, lane, default);
                Post(kind, peer, machine, lane, default);
            }
        }
    }

    private static void Post(PeerEventKind kind, Machine from, Machine to, PeerLane lane, ReadOnlyMemory<byte> frame)
    {
        if (to.Node is not null)
        {
            to.Peers.Events.Add(new PeerEvent(kind, from.Id, lane, frame, from.Identity, "", 1));
        }
    }

    private void Count(Machine machine)
    {
        var count = new CountRequest();
        machine.Node!.Submit(count);
        RunUntil("the command ends", () => count.Ended.Count == 1);
        Assert.Null(count.Ended.Failure);
    }

    private void Pass(int seconds)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        RunUntil("the time passes", () => _now >= end);
    }

    private void RunUntil(string what, Func<bool> condition)
    {
        for (var round = 0; !condition(); round++)
        {
            Assert.True(round < RoundsMax, $"not within {RoundStep * RoundsMax}: {what}");
            _now += RoundStep;
            foreach (var node in Running.Select(static machine => machine.Node!))
            {
                node.CoreTurn(_now);
                node.JournalTurn(_now);
                node.ApplyTurn(_now);
                Assert.True(node.Fault is null, node.Fault);
            }
        }
    }

    private sealed class Machine(uint number)
    {
        public NodeId Id { get; } = new(number);

        public string Name { get; } = $"n{number}";

        public DataIdentity Identity { get; } = new(16 + number);

        public MemoryDisk Journal { get; } = new();

        public MemoryDisk Snapshots { get; } = new();

        public CounterFile File { get; } = new();

        public DataDirectory? Directory { get; set; }

        public ScriptedPeers Peers { get; set; } = new();

        public StateMachineNode? Node { get; set; }
    }

    private sealed class StoredCounter(CounterFile file) : IStoredStateMachine, IDisposable
    {
        private readonly DurableCounter _counter = new(file);

        public bool IsStored => true;

        public Slot DurableUpTo => _counter.DurableUpTo;

        public ulong EffectSum => _counter.EffectSum;

        public byte FormatVersion => _counter.FormatVersion;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) =>
            _counter.Apply(slot, command, wantOutcome);

        public ISnapshotCursor OpenSnapshot() => _counter.OpenSnapshot();

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => _counter.BuildFromSnapshot(formatVersion);

        public void Flush(Slot slot) => file.Slot = slot;

        public void Dispose() => _counter.Dispose();
    }

    private sealed class Removal(ulong publicId) : MemberChangeRequest(new RemoveMember(publicId))
    {
        public override void Done(MemberList list)
        {
        }

        public override void Refused(MemberRefusal refusal) => Assert.Fail($"{refusal}");

        public override void Fail(Failure failure) => Assert.Fail($"{failure}");
    }

    private sealed class CountRequest() : CommandRequest(new byte[1])
    {
        public Endings Ended { get; } = new();

        public override void Applied(Outcome outcome, IStateMachine state) => Ended.Add(null);

        public override void Fail(Failure failure) => Ended.Add(failure);
    }
}

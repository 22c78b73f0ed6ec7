using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Tests;

/// <summary>
/// Nodes at their first start, joined by perfect control lanes; their identity files save at once or not yet.
/// </summary>
public sealed class ClusterBootstrapTests
{
    private const ulong ClusterId = 5;

    [Fact]
    public void No_member_votes_before_every_member_has_confirmed_the_same_list()
    {
        var world = new World(3);
        world.Connect(0, 1);
        world.Run();
        Assert.All(world.Nodes, n => Assert.False(n.ClusterBootstrap.IsActive));
        world.Connect(0, 2);
        world.Run();
        Assert.All(world.Nodes, n => Assert.False(n.ClusterBootstrap.IsActive)); // n2 and n3 have not met.
        world.Connect(1, 2);
        world.Run();
        Assert.All(world.Nodes, n => Assert.True(n.ClusterBootstrap.IsActive));
        Assert.All(world.Nodes, n => Assert.Equal(world.Nodes[0].Store.Identities, n.Store.Identities));
    }

    [Fact]
    public void A_list_counts_only_when_it_is_durable()
    {
        var world = new World(3);
        world.Nodes[2].Store.IsSlow = true;
        world.ConnectAll();
        world.Run();
        Assert.All(world.Nodes, n => Assert.False(n.ClusterBootstrap.IsActive));
        world.Nodes[2].Store.IsSlow = false;
        world.Run();
        Assert.All(world.Nodes, n => Assert.True(n.ClusterBootstrap.IsActive));
    }

    [Checklist("14")]
    [Fact]
    public void A_wiped_disk_never_votes_as_a_founder()
    {
        var world = new World(3);
        world.ConnectAll();
        world.Run();
        world.Wipe(2);
        world.Connect(0, 2);
        world.Connect(1, 2);
        world.Run();
        Assert.False(world.Nodes[2].ClusterBootstrap.IsActive);
        Assert.Empty(world.Nodes[2].Store.Identities);
        Assert.All(world.Nodes, n => Assert.Null(n.ClusterBootstrap.Fault)); // It waits for a new incarnation.
    }

    [Fact]
    public void A_member_of_the_cluster_believes_only_a_majority_that_its_directory_is_not_the_one_on_record()
    {
        var world = new World(5);
        world.ConnectAll();
        world.Run();
        var other = new DataIdentity[5];
        for (var i = 0; i < 5; i++)
        {
            other[i] = i == 0 ? new DataIdentity(77) : world.Nodes[i].Identity;
        }
        for (var peer = 1; peer <= 3; peer++)
        {
            Assert.Null(world.Nodes[0].ClusterBootstrap.Fault);
            world.Say(peer, 0, new BootstrapPacket(ClusterId, true, other, default));
        }
        Assert.Contains(
            "another data directory on record", world.Nodes[0].ClusterBootstrap.Fault, StringComparison.Ordinal);
    }

    [Checklist("39")]
    [Fact]
    public void Later_starts_need_no_other_member()
    {
        var world = new World(3);
        world.ConnectAll();
        world.Run();
        world.Restart(1);
        Assert.True(world.Nodes[1].ClusterBootstrap.IsActive);
    }

    [Fact]
    public void A_node_that_crashed_between_holding_and_confirming_goes_on()
    {
        var world = new World(3);
        world.Nodes[2].Store.FailsActive = true;
        world.ConnectAll();
        world.Run();
        Assert.True(world.Nodes[0].ClusterBootstrap.IsActive);
        Assert.False(world.Nodes[2].ClusterBootstrap.IsActive);
        world.Nodes[2].Store.FailsActive = false;
        world.Restart(2);
        world.Connect(0, 2); // The third member is down, so one that votes must be proof enough.
        world.Run();
        Assert.True(world.Nodes[2].ClusterBootstrap.IsActive);
    }

    [Checklist("1", "14")]
    [Fact]
    public void A_copied_data_directory_is_a_fault()
    {
        var world = new World(3);
        world.Nodes[1].Identity = world.Nodes[0].Identity;
        world.Restart(1);
        world.ConnectAll();
        world.Run();
        Assert.Contains("copied", world.Nodes[2].ClusterBootstrap.Fault, StringComparison.Ordinal);
    }

    [Checklist("24")]
    [Fact]
    public void Members_that_were_restored_from_different_snapshots_refuse_each_other_and_none_stores_anything()
    {
        var world = new World(3);
        var right = new StateBeginning(new Slot(120), 7);
        for (var i = 0; i < 3; i++)
        {
            world.Nodes[i].Beginning = i < 2 ? right : right with { Slot = new Slot(130), EffectSum = 8 };
            world.Restart(i);
        }
        world.ConnectAll();
        world.Run();
        Assert.All(world.Nodes, n => Assert.False(n.ClusterBootstrap.IsActive));
        Assert.All(world.Nodes, n => Assert.Empty(n.Store.Identities));
        Assert.All(world.Nodes, n => Assert.Null(n.ClusterBootstrap.Fault));
        Assert.Contains(world.Nodes.SelectMany(n => n.Refused), r => r.Reason.Contains(
            "different snapshots", StringComparison.Ordinal));
        Assert.DoesNotContain(world.Nodes[0].Refused, r => r.Peer == new NodeId(2));
        world.Nodes[2].Beginning = right; // The operator restores the third again, from the same file.
        world.Wipe(2);
        world.Connect(0, 2);
        world.Connect(1, 2);
        world.Run();
        Assert.All(world.Nodes, n => Assert.True(n.ClusterBootstrap.IsActive));
    }

    [Theory]
    [InlineData(0, 7)]
    [InlineData(120, 8)]
    public void Whatever_differs_in_the_beginning_is_another_one(ulong slot, ulong sum)
    {
        var world = new World(2);
        world.Nodes[0].Beginning = new StateBeginning(new Slot(120), 7);
        world.Nodes[1].Beginning = new StateBeginning(new Slot(slot), sum);
        world.Restart(0);
        world.Restart(1);
        world.ConnectAll();
        world.Run();
        Assert.All(world.Nodes, n => Assert.False(n.ClusterBootstrap.IsActive));
    }

    private sealed class Store : IMembershipStore
    {
        private (IReadOnlyList<DataIdentity> Identities, bool IsActive)? _pending;

        public bool IsSlow { get; set; }

        public bool FailsActive { get; set; }

        public IReadOnlyList<DataIdentity> Identities { get; private set; } = [];

        public bool IsActive { get; private set; }

        public void Save(IReadOnlyList<DataIdentity> identities, bool isActive)
        {
            Assert.Null(_pending);
            _pending = (identities, isActive);
        }

        public bool TryTakeSaved(out string? error)
        {
            error = null;
            if (_pending is not { } pending || IsSlow || (FailsActive && pending.IsActive))
            {
                return false;
            }
            (Identities, IsActive) = pending;
            _pending = null;
            return true;
        }

        public void Crash() => _pending = null;
    }

    private sealed class Node(World world, int place) : IPeers, INodeObserver
    {
        public DataIdentity Identity { get; set; } = new((UInt128)(100 + place));

        public Store Store { get; set; } = new();

        public StateBeginning Beginning { get; set; }

        public ClusterBootstrap ClusterBootstrap { get; set; } = null!;

        public List<(NodeId Peer, string Reason)> Refused { get; } = [];

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) =>
            world.Send(place, (int)to.Number - 1, frame.ToArray());

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
        {
            e = default;
            return false;
        }

        public void Refuse(NodeId peer, string reason)
        {
            Refused.Add((peer, reason));
            world.LetFinish(place, (int)peer.Number - 1);
            world.Disconnect(place, (int)peer.Number - 1);
        }

        public void Replica(in ReplicaEvent e) => Assert.Fail("no replica here");

        public void Link(NodeId peer, bool up, string? reason) => Assert.Fail("no links here");

        void INodeObserver.ClusterBootstrap(string what) => Assert.NotEmpty(what);

        public List<string> Told { get; } = [];

        public void IdentityRefused(NodeId peer, string why) => Told.Add(why);

        public void Space(string? alarm) => Assert.Fail("no disk here");

        public void Damage(string what) => Assert.Fail("no disk here");

        public void Fault(string why) => Assert.NotEmpty(why);
    }

    private sealed class World
    {
        private readonly bool[,] _connected;
        private readonly HashSet<(int From, int To)> _finishing = [];
        private readonly Queue<(int From, int To, byte[] Packet)> _frames = new();
        private Instant _now = new(1);

        public World(int count)
        {
            _connected = new bool[count, count];
            Nodes = [.. Enumerable.Range(0, count).Select(i => new Node(this, i))];
            for (var i = 0; i < count; i++)
            {
                Restart(i);
            }
        }

        public Node[] Nodes { get; }

        public void ConnectAll()
        {
            for (var a = 0; a < Nodes.Length; a++)
            {
                for (var b = a + 1; b < Nodes.Length; b++)
                {
                    Connect(a, b);
                }
            }
        }

        public void Connect(int a, int b)
        {
            _connected[a, b] = _connected[b, a] = true;
            Nodes[a].ClusterBootstrap.Admit(new NodeId((uint)b + 1), Nodes[b].Identity, PeerLane.Control);
            if (_connected[a, b])
            {
                Nodes[b].ClusterBootstrap.Admit(new NodeId((uint)a + 1), Nodes[a].Identity, PeerLane.Control);
            }
        }

        /// <summary>What was sent before a refusal still arrives, as it does over TCP.</summary>
        public void LetFinish(int from, int to) => _finishing.Add((from, to));

        public void Say(int from, int to, in BootstrapPacket packet)
        {
            var writer = new ByteWriter();
            packet.Write(writer);
            Nodes[to].ClusterBootstrap.Take(new NodeId((uint)from + 1), writer.Span.ToArray());
        }

        public void Disconnect(int a, int b) => _connected[a, b] = _connected[b, a] = false;

        public void Wipe(int i)
        {
            Nodes[i].Identity = new DataIdentity((UInt128)(1000 + i));
            Nodes[i].Store = new Store();
            Restart(i);
        }

        public void Restart(int i)
        {
            Nodes[i].Store.Crash();
            for (var other = 0; other < Nodes.Length; other++)
            {
                Disconnect(i, other);
            }
            var options = new NodeOptions
            {
                Self = new NodeId((uint)i + 1),
                ClusterId = ClusterId,
                Identity = Nodes[i].Identity,
                Members = [.. Nodes.Select((_, n) => new InitialMember(new NodeId((uint)n + 1), $"n{n + 1}", []))],
            };
            Nodes[i].ClusterBootstrap = new ClusterBootstrap(
                options, Nodes[i].Store, Nodes[i], Nodes[i], Nodes[i].Beginning);
        }

        public void Pass(TimeSpan time) => _now += time;

        public bool Send(int from, int to, byte[] packet)
        {
            if (_connected[from, to])
            {
                _frames.Enqueue((from, to, packet));
            }
            return _connected[from, to];
        }

        public void Run()
        {
            for (var round = 0; round < 20; round++)
            {
                _now += TimeSpan.FromMilliseconds(100);
                foreach (var node in Nodes)
                {
                    node.ClusterBootstrap.Turn(_now);
                }
                while (_frames.TryDequeue(out var frame))
                {
                    if (_connected[frame.From, frame.To] || _finishing.Contains((frame.From, frame.To)))
                    {
                        Nodes[frame.To].ClusterBootstrap.Take(new NodeId((uint)frame.From + 1), frame.Packet);
                    }
                }
                _finishing.Clear();
            }
        }
    }
}

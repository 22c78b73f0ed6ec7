using Synod.Contracts;
using Synod.Node.Stores.Registers.Relay;
using Synod.Paxos;

namespace Synod.Api.Redis.Tests.Members;

/// <summary>Relays with links in memory. Time passes and frames move only in <see cref="Run"/>.</summary>
internal sealed class RelayNetwork
{
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(1);

    private readonly Node[] _nodes;
    private readonly bool[,] _isLinked;
    private Instant _now = new(1);
    private ulong _runs;

    public RelayNetwork(int count = 3)
    {
        (_nodes, _isLinked) = (new Node[count], new bool[count, count]);
        for (var i = 0; i < count; i++)
        {
            _nodes[i] = new Node(this, i);
        }
        ConnectAll();
    }

    /// <summary>Whether a frame from one node to another is lost, although their link is up.</summary>
    public Func<int, int, bool> Loses { get; set; } = static (_, _) => false;

    /// <summary>The lost frames. A test can inject them later.</summary>
    public List<byte[]> Lost { get; } = [];

    public ClientAdvice Advice { get; set; }

    public List<string> Refusals { get; } = [];

    public MemberRelay this[int node] => _nodes[node].Relay;

    public void ConnectAll()
    {
        for (var i = 0; i < _nodes.Length * _nodes.Length; i++)
        {
            SetLink(i / _nodes.Length, i % _nodes.Length, isUp: true);
        }
        Run(ElectionTimeout);
    }

    public void SetLink(int one, int other, bool isUp)
    {
        if (one != other && _isLinked[one, other] != isUp)
        {
            _isLinked[one, other] = _isLinked[other, one] = isUp;
            var kind = isUp ? PeerEventKind.LinkUp : PeerEventKind.LinkDown;
            _nodes[one].Events.Enqueue(
                new PeerEvent(kind, IdOf(other), PeerLane.Bulk, default, default, null, FeatureLevel: LinkLevel.Own));
            _nodes[other].Events.Enqueue(
                new PeerEvent(kind, IdOf(one), PeerLane.Bulk, default, default, null, FeatureLevel: LinkLevel.Own));
        }
    }

    public void Isolate(int node) =>
        Enumerable.Range(0, _nodes.Length).ToList().ForEach(other => SetLink(node, other, false));

    /// <summary>Replaces a node by a new process without links.</summary>
    public void Restart(int node)
    {
        Isolate(node);
        _nodes[node].Relay.Stop();
        _nodes[node] = new Node(this, node);
    }

    public void Inject(int from, int to, byte[] frame) =>
        _nodes[to].Events.Enqueue(new PeerEvent(PeerEventKind.Frame, IdOf(from), PeerLane.Bulk, frame, default, null));

    /// <summary>Runs turns for some time, and then until no frame is left.</summary>
    public void Run(TimeSpan time = default)
    {
        var end = _now + time;
        do
        {
            _now = Instant.Min(end, _now + (ElectionTimeout / 4));
            for (var isBusy = true; isBusy; isBusy |= Array.Exists(_nodes, static node => node.Events.Count > 0))
            {
                isBusy = _nodes.Min(node => node.Turn(_now)) <= _now;
            }
        }
        while (_now < end);
    }

    private static NodeId IdOf(int node) => new((uint)node + 1);

    private sealed class Node : IPeers
    {
        private readonly RelayNetwork _network;
        private readonly RelayLinks _links;
        private readonly int _index;

        public Node(RelayNetwork network, int index)
        {
            (_network, _index, _links) = (network, index, new RelayLinks(this, static () => { }));
            NodeId[] voters = [.. Enumerable.Range(0, network._nodes.Length).Select(IdOf)];
            Relay = new MemberRelay(
                new RelayEnvironment(
                    IdOf(index), SplitMix64.Mix(++network._runs), ElectionTimeout, () => voters, static _ => true,
                    static () => true, static () => { })
                {
                    Advice = () => network.Advice,
                },
                _links);
        }

        public MemberRelay Relay { get; }

        public Queue<PeerEvent> Events { get; } = new();

        public Instant Turn(Instant now)
        {
            Assert.False(_links.TryTakeEvent(out _));
            return Relay.Turn(now);
        }

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            var other = (int)to.Number - 1;
            if (_network._isLinked[_index, other] && !_network.Loses(_index, other))
            {
                _network.Inject(_index, other, frame.ToArray());
            }
            else
            {
                _network.Lost.Add(frame.ToArray());
            }
            return true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk) => Events.TryDequeue(out e);

        public void Refuse(NodeId peer, string reason) => _network.Refusals.Add(reason);
    }
}

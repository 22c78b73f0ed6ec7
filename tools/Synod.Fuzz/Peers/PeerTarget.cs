using Synod.Fuzz.Nodes;
using Synod.Paxos;

namespace Synod.Fuzz.Peers;

/// <summary>
/// The packets that member 1 of three receives; none may stop it. A seed is a recording of a real cluster, so it
/// leads a new member through the same states. Each part of an input is a byte for what happens, and
/// perhaps a packet.
/// </summary>
internal abstract class PeerTarget<TNode> : FuzzTarget
    where TNode : SteppedNode
{
    private const int Members = 3;
    private const int PartsMax = 200;

    // The first byte of a part. The lowest bit selects member 2 or 3, and the highest five bits are a number.
    private const int Packet = 0;
    private const int Time = 2;
    private const int Link = 4;
    private const int Request = 6;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    protected abstract TNode Create(uint number, int members);

    /// <summary>Submits a request of a client. The number selects which.</summary>
    /// <returns>A task that fails if the result is wrong.</returns>
    protected abstract Task Submit(TNode node, int request);

    protected sealed override bool Run(byte[] input)
    {
        var node = Connected(Create(1, Members));
        List<Task> requests = [];
        foreach (var part in Parts.Split(input, PartsMax).Where(static part => part.Length > 0))
        {
            requests.Add(Apply(node, part));
        }
        node.Step(Tick);
        requests.Find(static request => request.IsFaulted)?.GetAwaiter().GetResult();
        return !node.HasRefused;
    }

    private static TNode Connected(TNode node)
    {
        foreach (var peer in Configuration.OfMajority(Members).Voters.Where(peer => peer != node.Self))
        {
            node.SetLink(peer, isUp: true);
        }
        node.Step();
        return node;
    }

    private Task Apply(TNode node, byte[] part)
    {
        var (peer, what, number) = (new NodeId(2u + (part[0] & 1u)), part[0] & Request, part[0] >> 3);
        if (what == Packet)
        {
            node.Receive(peer, part[1..]);
        }
        else if (what == Link)
        {
            node.SetLink(peer, isUp: number % 2 == 1);
        }
        var request = what == Request ? Submit(node, number) : Task.CompletedTask;
        node.Step(what == Time ? number * Tick : default);
        return request;
    }

    /// <summary>Runs a cluster, and records what happens to member 1.</summary>
    protected sealed class Recording
    {
        private readonly PeerTarget<TNode> _target;
        private readonly TNode[] _nodes;
        private readonly Queue<(NodeId From, NodeId To, byte[] Packet)> _network = new();
        private readonly HashSet<NodeId> _cutOff = [];
        private readonly List<byte[]> _parts = [];

        public Recording(PeerTarget<TNode> target)
        {
            _target = target;
            _nodes = [.. Enumerable.Range(1, Members).Select(number => target.Create((uint)number, Members))];
            foreach (var node in _nodes)
            {
                node.Sent = (to, packet) => _network.Enqueue((node.Self, to, packet));
                Connected(node);
            }
            Deliver();
        }

        public TNode this[int member] => _nodes[member - 1];

        public byte[] ToInput() => Parts.Join(_parts);

        public Recording Pass(int ticks, int times = 1)
        {
            for (; times > 0; times--)
            {
                Record([(byte)(Time | (ticks << 3))]);
                Array.ForEach(_nodes[1..], node => node.Step(ticks * Tick));
                Deliver();
            }
            return this;
        }

        public Recording Submit(int member, params int[] requests)
        {
            foreach (var request in requests)
            {
                if (member == 1)
                {
                    Record([(byte)(Request | (request << 3))]);
                }
                else
                {
                    _ = _target.Submit(this[member], request);
                    this[member].Step();
                }
                Deliver();
            }
            return this;
        }

        /// <summary>Each member gets the request before any packet arrives, so that they compete.</summary>
        public Recording SubmitToAll(int request)
        {
            Record([(byte)(Request | (request << 3))]);
            foreach (var node in _nodes[1..])
            {
                _ = _target.Submit(node, request);
                node.Step();
            }
            Deliver();
            return this;
        }

        /// <summary>Member 1 gets a packet in the name of a peer.</summary>
        public Recording Receive(int member, byte[] packet)
        {
            _network.Enqueue((this[member].Self, this[1].Self, packet));
            Deliver();
            return this;
        }

        /// <summary>Ends or restores all links of a member.</summary>
        public Recording Connect(int member, bool isUp)
        {
            var node = this[member];
            _ = isUp ? _cutOff.Remove(node.Self) : _cutOff.Add(node.Self);
            foreach (var other in _nodes.Where(other => other != node))
            {
                SetLink(node, other.Self, isUp);
                SetLink(other, node.Self, isUp);
            }
            Deliver();
            return this;
        }

        private static int BitOf(NodeId peer) => (int)peer.Number - 2;

        private void SetLink(TNode node, NodeId peer, bool isUp)
        {
            if (node == this[1])
            {
                Record([(byte)(Link | BitOf(peer) | (isUp ? 8 : 0))]);
                return;
            }
            node.SetLink(peer, isUp);
            node.Step();
        }

        private void Deliver()
        {
            while (_network.TryDequeue(out var sent))
            {
                if (_cutOff.Contains(sent.From) || _cutOff.Contains(sent.To))
                {
                    continue;
                }
                if (sent.To == this[1].Self)
                {
                    Record([(byte)(Packet | BitOf(sent.From)), .. sent.Packet]);
                    continue;
                }
                this[(int)sent.To.Number].Receive(sent.From, sent.Packet);
                this[(int)sent.To.Number].Step();
            }
        }

        private void Record(byte[] part)
        {
            _parts.Add(part);
            Require(_parts.Count <= PartsMax, "a recording is too long");
            _ = _target.Apply(this[1], part);
        }
    }
}

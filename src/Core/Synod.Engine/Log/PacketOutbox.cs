using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Log;

/// <summary>
/// Packs the messages of one turn: for each peer and lane one packet that leaves at once, and one that waits until the
/// records of the turn are durable. Buffers are reused, so sending allocates nothing.
/// </summary>
internal sealed class PacketOutbox(IPeers peers, PacketHeader header)
{
    /// <summary>The most packets that wait for the disk.</summary>
    public const int HeldPacketsMax = 4096;

    /// <summary>The most bytes of packets that wait for the disk. A single packet may exceed it.</summary>
    public const long HeldBytesMax = 32L << 20;
    private const int PacketBytesMax = 1 << 20;
    private const int PoolMax = 64;

    private readonly record struct Held(ulong After, NodeId To, PeerLane Lane, ByteWriter Packet, bool HasOnlyVotes);

    private sealed class Pending(NodeId to, PeerLane lane)
    {
        public readonly NodeId To = to;
        public readonly PeerLane Lane = lane;
        public ByteWriter? Now;
        public ByteWriter? Later;
        public ulong After;
        public bool HasLaterMoreThanVotes;
    }

    private readonly List<Pending> _pending = [];
    private readonly Queue<Held> _held = new();
    private readonly Stack<ByteWriter> _pool = new();
    private long _heldBytes;

    /// <summary>The header of new packets. Packets that wait for the disk keep theirs.</summary>
    public PacketHeader Header { get; set; } = header;

    public VoteLane Votes { get; } = new();

    /// <summary>The packets that wait for the disk.</summary>
    public int HeldPackets => _held.Count;

    /// <summary>
    /// Packets that were dropped, because a link did not accept them or too many waited for the disk.
    /// </summary>
    public long Dropped { get; private set; }

    /// <summary>The bytes of all packets that were passed to a link.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Takes the messages of a turn.</summary>
    public void Add(ReplicaOutput output, ulong persistedUpTo)
    {
        foreach (var outgoing in output.Outgoing)
        {
            if (outgoing.Kind == MessageKind.Heartbeat && output.LatePeers.Contains(outgoing.To))
            {
                MessageCodec.Write(For(outgoing.To, PeerLane.Data).Now ??= Rent(), output, outgoing);
            }
            var isVote = outgoing.Kind == MessageKind.Accepted;
            var pending = For(outgoing.To, isVote ? Votes.Current : LaneOf(outgoing.Kind));
            if (outgoing.AfterRecord > persistedUpTo)
            {
                pending.Later ??= Rent();
                pending.HasLaterMoreThanVotes |= !isVote;
                pending.After = Math.Max(pending.After, outgoing.AfterRecord);
                MessageCodec.Write(pending.Later, output, outgoing);
                HoldIfLarge(pending);
            }
            else
            {
                pending.Now ??= Rent();
                MessageCodec.Write(pending.Now, output, outgoing);
                if (pending.Now.Length >= PacketBytesMax)
                {
                    SendNow(pending);
                }
            }
        }
    }

    /// <summary>Ends the turn: sends the packets that may leave, and keeps the others.</summary>
    public void Flush()
    {
        foreach (var pending in _pending)
        {
            SendNow(pending);
            Hold(pending);
        }
    }

    /// <summary>
    /// All records up to <paramref name="record"/> are durable: sends the packets that waited for them.
    /// </summary>
    public void Release(ulong record)
    {
        while (_held.TryPeek(out var held) && held.After <= record)
        {
            _held.Dequeue();
            _heldBytes -= held.Packet.Length;
            // A backlog can have begun while the votes waited for the disk.
            Send(held.To, held.HasOnlyVotes ? Votes.Current : held.Lane, held.Packet);
        }
    }

    private static PeerLane LaneOf(MessageKind kind) => kind switch
    {
        MessageKind.Accept or MessageKind.Chosen or MessageKind.Forward or MessageKind.Promise => PeerLane.Data,
        MessageKind.Learn => PeerLane.Bulk,
        _ => PeerLane.Control,
    };

    private Pending For(NodeId to, PeerLane lane)
    {
        foreach (var pending in _pending)
        {
            if (pending.To == to && pending.Lane == lane)
            {
                return pending;
            }
        }
        var added = new Pending(to, lane);
        _pending.Add(added);
        return added;
    }

    private void SendNow(Pending pending)
    {
        if (pending.Now is { } packet)
        {
            pending.Now = null;
            Send(pending.To, pending.Lane, packet);
        }
    }

    private void HoldIfLarge(Pending pending)
    {
        if (pending.Later!.Length >= PacketBytesMax)
        {
            Hold(pending);
        }
    }

    private void Hold(Pending pending)
    {
        if (pending.Later is { } packet)
        {
            if (_held.Count >= HeldPacketsMax || (_held.Count > 0 && _heldBytes + packet.Length > HeldBytesMax))
            {
                // While the disk stalls, peers repeat their messages. An answer above the limit is dropped, as if it
                // were lost.
                Dropped++;
                GiveBack(packet);
            }
            else
            {
                var hasOnlyVotes = !pending.HasLaterMoreThanVotes;
                _held.Enqueue(new Held(pending.After, pending.To, pending.Lane, packet, hasOnlyVotes));
                _heldBytes += packet.Length;
            }
            pending.Later = null;
            pending.After = 0;
            pending.HasLaterMoreThanVotes = false;
        }
    }

    private void Send(NodeId to, PeerLane lane, ByteWriter packet)
    {
        SentBytes += packet.Length;
        Votes.NoteSent(lane, packet.Length);
        if (!peers.TrySend(to, lane, packet.Span))
        {
            Dropped++;
        }
        GiveBack(packet);
    }

    private void GiveBack(ByteWriter packet)
    {
        if (_pool.Count < PoolMax)
        {
            packet.Clear();
            _pool.Push(packet);
        }
    }

    private ByteWriter Rent()
    {
        var packet = _pool.Count > 0 ? _pool.Pop() : new ByteWriter();
        Header.Write(packet);
        return packet;
    }
}

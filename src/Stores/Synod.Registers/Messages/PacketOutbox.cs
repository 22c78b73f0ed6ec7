using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Deletion;

namespace Synod.Registers.Messages;

/// <summary>
/// Packs the messages of one turn: for each peer and lane one packet that is sent at once, and one that is sent when
/// the records of the turn are durable. Buffers are reused, so sending allocates nothing.
/// </summary>
internal sealed class PacketOutbox(IPeers peers, NodeId self, Configuration configuration, Horizons horizons)
{
    /// <summary>The most packets that wait for the disk.</summary>
    private const int HeldPacketsMax = 4096;

    /// <summary>The most bytes of packets that wait for the disk. A single packet may exceed it.</summary>
    private const long HeldBytesMax = 32L << 20;

    /// <summary>A packet gets no further message above this size.</summary>
    private const int PacketBytesMax = 256 << 10;
    private const int PoolMax = 64;

    private readonly record struct Held(ulong After, Pending To, ByteWriter Packet);

    private sealed class Pending(NodeId to, PeerLane lane)
    {
        public readonly NodeId To = to;
        public readonly PeerLane Lane = lane;
        public ByteWriter? Now;
        public ByteWriter? Later;
        public ulong After;
    }

    private readonly RegisterPacketHeader _header = new(configuration.Number, configuration.IncarnationOf(self));
    private readonly Pending[] _pending =
    [
        .. configuration.Voters.Select(static voter => new Pending(voter, PeerLane.Data)),
        .. configuration.Voters.Select(static voter => new Pending(voter, PeerLane.Bulk)),
    ];
    private readonly Queue<Held> _held = new();
    private readonly Stack<ByteWriter> _pool = new();
    private readonly ByteWriter _message = new();
    private ulong _persistedUpTo;
    private long _heldBytes;
    private long _dropped;

    /// <summary>
    /// The number of dropped packets since the last call. A packet is dropped if its link does not accept it, or if too
    /// many packets wait for the disk.
    /// </summary>
    public long TakeDropped()
    {
        (var dropped, _dropped) = (_dropped, 0);
        return dropped;
    }

    /// <summary>Starts a message. The caller writes it and then calls one of the methods that send it.</summary>
    public ByteWriter Begin()
    {
        _message.Clear();
        return _message;
    }

    /// <summary>Sends the message to all other voters.</summary>
    /// <param name="after">The message is sent when this record is durable.</param>
    public void SendToOthers(ulong after)
    {
        foreach (var pending in _pending)
        {
            if (pending.To != self && pending.Lane == PeerLane.Data)
            {
                Add(pending, after);
            }
        }
    }

    /// <summary>Sends the message to some of the other voters.</summary>
    /// <param name="receivers">Their places in the configuration.</param>
    /// <param name="after">The message is sent when this record is durable.</param>
    /// <param name="lane">The data lane or the bulk lane.</param>
    public void Send(MemberSet receivers, ulong after, PeerLane lane = PeerLane.Data)
    {
        for (var place = 0; place < configuration.Voters.Count; place++)
        {
            if (receivers.Contains(place))
            {
                Add(PendingOf(place, lane), after);
            }
        }
    }

    /// <summary>Sends the message to a voter.</summary>
    /// <param name="to">The receiver.</param>
    /// <param name="after">The message is sent when this record is durable.</param>
    /// <param name="lane">The data lane or the bulk lane.</param>
    public void Send(NodeId to, ulong after, PeerLane lane = PeerLane.Data) =>
        Add(PendingOf(configuration.PlaceOf(to), lane), after);

    /// <summary>Ends the turn: sends the packets that may leave, and keeps the others.</summary>
    public void Flush()
    {
        foreach (var pending in _pending)
        {
            SendNow(pending);
            Hold(pending);
        }
    }

    /// <summary>All records up to <paramref name="record"/> are durable: sends the packets that waited for
    /// them.</summary>
    public void Release(ulong record)
    {
        _persistedUpTo = record;
        while (_held.TryPeek(out var held) && held.After <= record)
        {
            _held.Dequeue();
            _heldBytes -= held.Packet.Length;
            Send(held.To, held.Packet);
        }
    }

    private Pending PendingOf(int place, PeerLane lane) =>
        _pending[lane == PeerLane.Bulk ? configuration.Voters.Count + place : place];

    private void Add(Pending pending, ulong after)
    {
        if (after <= _persistedUpTo)
        {
            if (pending.Now?.Length + _message.Length > PacketBytesMax)
            {
                SendNow(pending);
            }
            Append(pending.Now ??= Rent());
            return;
        }
        if (pending.Later?.Length + _message.Length > PacketBytesMax)
        {
            Hold(pending);
        }
        Append(pending.Later ??= Rent());
        pending.After = Math.Max(pending.After, after);
    }

    private void Append(ByteWriter packet) => _message.Span.CopyTo(packet.Take(_message.Length));

    private void SendNow(Pending pending)
    {
        if (pending.Now is { } packet)
        {
            pending.Now = null;
            Send(pending, packet);
        }
    }

    private void Hold(Pending pending)
    {
        if (pending.Later is not { } packet)
        {
            return;
        }
        if (_held.Count >= HeldPacketsMax || (_held.Count > 0 && _heldBytes + packet.Length > HeldBytesMax))
        {
            // While the disk stalls, peers repeat their messages. An answer above the limit is dropped, as if it were
            // lost.
            _dropped++;
            GiveBack(packet);
        }
        else
        {
            _held.Enqueue(new Held(pending.After, pending, packet));
            _heldBytes += packet.Length;
        }
        (pending.Later, pending.After) = (null, 0);
    }

    private void Send(Pending to, ByteWriter packet)
    {
        if (!peers.TrySend(to.To, to.Lane, packet.Span))
        {
            _dropped++;
        }
        GiveBack(packet);
    }

    private void GiveBack(ByteWriter packet)
    {
        if (_pool.Count < PoolMax)
        {
            _pool.Push(packet);
        }
    }

    private ByteWriter Rent()
    {
        var packet = _pool.Count > 0 ? _pool.Pop() : new ByteWriter();
        packet.Clear();
        _header.Write(packet);
        if (horizons.State != default)
        {
            MessageWriter.Horizons(packet, horizons.State); // Without it, an empty answer would revive a dead value.
        }
        return packet;
    }
}

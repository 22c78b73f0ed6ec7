using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Registers.Messages;

namespace Synod.Registers.Membership;

/// <summary>
/// Keeps the packets that arrive before this node is ready for their configuration. The members adopt a configuration
/// at different moments, and the request in a dropped packet would wait for its timer. To the protocol, a kept packet
/// is only a late one.
/// </summary>
internal sealed class EarlyPackets
{
    /// <summary>Above these limits the oldest packets are dropped. Their senders repeat them.</summary>
    private const int CountMax = 256;
    private const int BytesMax = 1 << 20;

    private readonly Queue<PeerEvent> _packets = new();
    private int _bytes;

    /// <summary>Whether a packet belongs to a configuration after this one.</summary>
    public static bool IsAfter(ReadOnlyMemory<byte> packet, ulong configuration)
    {
        var reader = new ByteReader(packet);
        return RegisterPacketHeader.Read(ref reader).Configuration > configuration && !reader.IsBad;
    }

    public void Add(in PeerEvent packet)
    {
        if (packet.Frame.Length > BytesMax)
        {
            return;
        }
        _packets.Enqueue(packet with { Frame = packet.Frame.ToArray() });
        _bytes += packet.Frame.Length;
        while (_packets.Count > CountMax || _bytes > BytesMax)
        {
            _bytes -= _packets.Dequeue().Frame.Length;
        }
    }

    /// <summary>Removes all packets, and returns them in the order of their arrival.</summary>
    public PeerEvent[] TakeAll()
    {
        var all = _packets.ToArray();
        _packets.Clear();
        _bytes = 0;
        return all;
    }
}

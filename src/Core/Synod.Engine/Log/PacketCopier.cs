using System.Runtime.InteropServices;
using Synod.Contracts.Messages;

namespace Synod.Engine.Log;

/// <summary>
/// Copies the packets of a log out of received blocks that hold mostly other frames. A decree stays in memory for long,
/// and keeps its whole block there. Without the copy, a quiet log beside a busy store would need a block per decree.
/// </summary>
internal sealed class PacketCopier
{
    /// <summary>A smaller array is not worth a copy.</summary>
    private const int ArrayBytesMin = 256;

    private readonly ByteBlocks _blocks = new();
    private byte[] _block = [];
    private long _usedBytes;
    private bool _wasLastBlockOwn;

    /// <summary>Returns the packet or its copy. A log that fills the blocks itself copies nothing.</summary>
    public ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> packet)
    {
        if (!MemoryMarshal.TryGetArray(packet, out var part)
            || part.Array!.Length <= Math.Max(ArrayBytesMin, 2 * packet.Length))
        {
            return packet;
        }
        if (part.Array != _block)
        {
            (_wasLastBlockOwn, _block, _usedBytes) = (_usedBytes > _block.Length / 2, part.Array, 0);
        }
        _usedBytes += packet.Length;
        if (_wasLastBlockOwn)
        {
            return packet;
        }
        var copy = _blocks.Take(packet.Length);
        packet.CopyTo(copy);
        return copy;
    }
}

namespace Synod.Registers.Contents;

/// <summary>
/// Memory for the results of a change function. A payload is needed only until the next change of its round has
/// replaced it, or the round has copied it into its value. So two buffers can take turns.
/// </summary>
internal sealed class PayloadBuffers
{
    /// <summary>A new buffer has this part of its length as room to grow.</summary>
    private const int RoomDivisor = 8;

    private readonly byte[][] _buffers = [[], []];

    /// <summary>Returns undefined bytes. A change may call it once, for the payload of its result.</summary>
    /// <param name="length">The length of the new payload.</param>
    /// <param name="current">The payload before the change, which stays intact.</param>
    public Memory<byte> Take(int length, ReadOnlySpan<byte> current)
    {
        ref var buffer = ref _buffers[current.Overlaps(_buffers[0]) ? 1 : 0];
        if (buffer.Length < length)
        {
            buffer = new byte[length + (length / RoomDivisor)];
        }
        return buffer.AsMemory(0, length);
    }
}

using System.Buffers.Binary;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>A protocol whose messages follow their length, in four bytes.</summary>
internal abstract class FramedConnection(Target target, Port port) : Connection(target, port)
{
    protected void WriteFrame(ReadOnlySpan<byte> frame)
    {
        BinaryPrimitives.WriteInt32BigEndian(Output.Append(sizeof(int)), frame.Length);
        Write(frame);
    }

    /// <summary>The bytes are valid only during the call.</summary>
    protected abstract void TakeFrame(ReadOnlyMemory<byte> frame);

    protected sealed override int Take(ReadOnlyMemory<byte> input)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(input.Span, out var length) || input.Length < sizeof(int) + length)
        {
            return 0;
        }
        TakeFrame(input.Slice(sizeof(int), length));
        return sizeof(int) + length;
    }
}

using System.Buffers.Binary;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>Appends HTTP/2 frames to a buffer.</summary>
internal static class Frames
{
    public static void Frame(this PooledBuffer to, FrameType type, int flags, int stream, ReadOnlySpan<byte> payload)
    {
        var frame = to.Append(FrameHeader.Bytes + payload.Length);
        new FrameHeader(payload.Length, type, (byte)flags, stream).Write(frame);
        payload.CopyTo(frame[FrameHeader.Bytes..]);
    }

    public static void Frame(this PooledBuffer to, FrameHeader header, ReadOnlySpan<byte> payload) =>
        to.Frame(header.Type, header.Flags, header.StreamId, payload);

    /// <summary>Appends a header block: one HEADERS frame, and CONTINUATION frames if the block is long.</summary>
    public static void Headers(this PooledBuffer to, int stream, ReadOnlySpan<byte> block, bool endsStream)
    {
        var (type, flags) = (FrameType.Headers, endsStream ? FrameFlags.EndStream : 0);
        for (; block.Length > FrameReader.FrameBytesMax; block = block[FrameReader.FrameBytesMax..])
        {
            to.Frame(type, flags, stream, block[..FrameReader.FrameBytesMax]);
            (type, flags) = (FrameType.Continuation, 0);
        }
        to.Frame(type, flags | FrameFlags.EndHeaders, stream, block);
    }

    public static void WindowUpdate(this PooledBuffer to, int stream, int bytes) =>
        to.Number(FrameType.WindowUpdate, stream, (uint)bytes);

    public static void Reset(this PooledBuffer to, int stream, uint code) => to.Number(FrameType.RstStream, stream, code);

    public static void GoAway(this PooledBuffer to, int lastStream, uint code, ReadOnlySpan<byte> reason)
    {
        const int FixedBytes = 8;
        var frame = to.Append(FrameHeader.Bytes + FixedBytes);
        new FrameHeader(FixedBytes + reason.Length, FrameType.GoAway, 0, 0).Write(frame);
        BinaryPrimitives.WriteInt32BigEndian(frame[FrameHeader.Bytes..], lastStream);
        BinaryPrimitives.WriteUInt32BigEndian(frame[^sizeof(uint)..], code);
        to.Append(reason);
    }

    private static void Number(this PooledBuffer to, FrameType type, int stream, uint number)
    {
        Span<byte> payload = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(payload, number);
        to.Frame(type, 0, stream, payload);
    }
}

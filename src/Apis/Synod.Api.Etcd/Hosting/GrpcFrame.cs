using System.Buffers;
using System.Buffers.Binary;

namespace Synod.Api.Etcd.Hosting;

/// <summary>The state of the first message in a buffer.</summary>
internal enum FrameVerdict
{
    /// <summary>The message has not arrived completely.</summary>
    Incomplete,

    /// <summary>The message is complete.</summary>
    Message,

    /// <summary>The message is compressed, although the call has named no encoding.</summary>
    Compressed,

    /// <summary>The message cannot be decompressed.</summary>
    Damaged,

    /// <summary>The first byte is neither 0 nor 1, so this is no gRPC message.</summary>
    Malformed,

    /// <summary>The message is longer than allowed. This is known from its prefix.</summary>
    TooLarge,
}

/// <summary>
/// The frame of a gRPC message over HTTP/2: one byte that is 1 if the message is compressed, four bytes with the
/// big-endian length, and the message.
/// </summary>
internal static class GrpcFrame
{
    /// <summary>Length of the prefix in bytes.</summary>
    public const int PrefixBytes = 5;

    /// <summary>The longest answer. Clients accept less than 2 GiB, and the rest is for its last fields.</summary>
    public const int AnswerBytesMax = int.MaxValue - (1024 * 1024);

    /// <summary>Removes the first message from <paramref name="buffer"/> if it is complete.</summary>
    /// <param name="buffer">The bytes that have arrived.</param>
    /// <param name="messageBytesMax">The length of the longest allowed message.</param>
    /// <param name="message">The message.</param>
    /// <param name="length">The length in the prefix.</param>
    /// <param name="isGzip">Whether the call has named this encoding, so that messages can be compressed.</param>
    public static FrameVerdict TryTake(
        ref ReadOnlySequence<byte> buffer, int messageBytesMax, out ReadOnlySequence<byte> message, out uint length,
        bool isGzip = false)
    {
        message = default;
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, Math.Min(PrefixBytes, buffer.Length)).CopyTo(prefix);
        var isCompressed = isGzip && prefix[0] == 1;
        prefix[0] = isCompressed ? (byte)0 : prefix[0];
        var verdict = Judge(prefix, buffer.Length, messageBytesMax, out length);
        if (verdict != FrameVerdict.Message)
        {
            return verdict;
        }
        message = buffer.Slice(PrefixBytes, length);
        buffer = buffer.Slice(PrefixBytes + length);
        return isCompressed ? GzipMessage.Decompress(ref message, messageBytesMax, ref length) : verdict;
    }

    /// <summary>Returns the state of a message.</summary>
    /// <param name="start">The first bytes that have arrived.</param>
    /// <param name="arrived">The number of all bytes that have arrived.</param>
    /// <param name="messageBytesMax">The length of the longest allowed message.</param>
    /// <param name="length">The length in the prefix.</param>
    public static FrameVerdict Judge(ReadOnlySpan<byte> start, long arrived, int messageBytesMax, out uint length)
    {
        length = 0;
        if (arrived < PrefixBytes)
        {
            return FrameVerdict.Incomplete;
        }
        if (start[0] > 1)
        {
            return FrameVerdict.Malformed;
        }
        length = BinaryPrimitives.ReadUInt32BigEndian(start[1..]);
        return length > (uint)messageBytesMax ? FrameVerdict.TooLarge
            : start[0] == 1 ? FrameVerdict.Compressed
            : arrived < PrefixBytes + length ? FrameVerdict.Incomplete
            : FrameVerdict.Message;
    }

    /// <summary>Writes the prefix of an uncompressed message.</summary>
    public static void WritePrefix(Span<byte> into, int length)
    {
        into[0] = 0;
        BinaryPrimitives.WriteUInt32BigEndian(into[1..], (uint)length);
    }

    /// <summary>The status for a frame that is refused.</summary>
    public static GrpcStatus Refusal(FrameVerdict verdict, uint length, int messageBytesMax) => verdict switch
    {
        FrameVerdict.Compressed => new(GrpcCode.Internal, "grpc: a compressed message needs grpc-encoding: gzip"),
        FrameVerdict.Damaged => new(GrpcCode.Internal, "grpc: failed to decompress the received message"),
        FrameVerdict.TooLarge => new(
            GrpcCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {messageBytesMax})"),
        FrameVerdict.Malformed => new(GrpcCode.Internal, "grpc: malformed message frame"),
        _ => new(GrpcCode.Internal, "grpc: the request ended within a message"),
    };
}

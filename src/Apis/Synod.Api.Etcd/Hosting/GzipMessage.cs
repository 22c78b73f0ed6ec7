using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Pipelines;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Decompresses a message of a client. Answers are never compressed, which gRPC allows.</summary>
internal static class GzipMessage
{
    public const string Header = "grpc-encoding";
    public const string AcceptHeader = "grpc-accept-encoding";
    public const string Gzip = "gzip";
    public const string Identity = "identity";

    /// <summary>Replaces the message and its length, unless the result is a refusal.</summary>
    public static FrameVerdict Decompress(ref ReadOnlySequence<byte> message, int bytesMax, ref uint length)
    {
        // The last four bytes of gzip are the length of the content, so a long one is refused before any work.
        if (message.Length < sizeof(uint))
        {
            return FrameVerdict.Damaged;
        }
        Span<byte> end = stackalloc byte[sizeof(uint)];
        message.Slice(message.Length - end.Length).CopyTo(end);
        length = BinaryPrimitives.ReadUInt32LittleEndian(end);
        if (length > (uint)bytesMax)
        {
            return FrameVerdict.TooLarge;
        }
        var content = GC.AllocateUninitializedArray<byte>((int)length + 1);
        try
        {
            using var gzip = new GZipStream(PipeReader.Create(message).AsStream(), CompressionMode.Decompress);
            if (gzip.ReadAtLeast(content, content.Length, throwOnEndOfStream: false) != length)
            {
                return FrameVerdict.Damaged;
            }
        }
        catch (InvalidDataException)
        {
            return FrameVerdict.Damaged;
        }
        message = new ReadOnlySequence<byte>(content, 0, (int)length);
        return FrameVerdict.Message;
    }
}

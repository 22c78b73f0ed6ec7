using System.Buffers.Binary;

namespace Synod.Protocol.Etcd.Http2;

/// <summary>Splits received bytes into frames without copying.</summary>
internal static class FrameReader
{
    /// <summary>The default frame size limit (RFC 9113, §4.2).</summary>
    public const int FrameBytesMax = 16_384;

    /// <summary>The bytes that a client sends before its first frame (RFC 9113, §3.4).</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>
    /// Takes the next frame from the beginning of <paramref name="received"/>. Returns false if it is incomplete.
    /// </summary>
    /// <exception cref="Http2ProtocolException">The frame exceeds the size limit.</exception>
    public static bool TryTake(ref ReadOnlySpan<byte> received, out FrameHeader header, out ReadOnlySpan<byte> payload)
    {
        header = default;
        payload = default;
        if (received.Length < FrameHeader.Bytes)
        {
            return false;
        }
        header = FrameHeader.Read(received);
        if (header.Length > FrameBytesMax)
        {
            throw new Http2ProtocolException(
                $"a frame of {header.Length} bytes; at most {FrameBytesMax} were allowed", Http2Error.FrameSize);
        }
        if (received.Length - FrameHeader.Bytes < header.Length)
        {
            return false;
        }
        payload = received.Slice(FrameHeader.Bytes, header.Length);
        received = received[(FrameHeader.Bytes + header.Length)..];
        return true;
    }

    /// <summary>Returns the number in a RST_STREAM or WINDOW_UPDATE frame.</summary>
    /// <exception cref="Http2ProtocolException">The frame has another length.</exception>
    public static uint Number(FrameHeader header, ReadOnlySpan<byte> payload) => payload.Length == sizeof(uint)
        ? BinaryPrimitives.ReadUInt32BigEndian(payload)
        : throw new Http2ProtocolException(
            $"a {(header.Type == FrameType.RstStream ? "RST_STREAM" : "WINDOW_UPDATE")} frame of {payload.Length} bytes",
            Http2Error.FrameSize);

    /// <summary>
    /// Returns the content of a DATA or HEADERS frame without padding and priority (RFC 9113, §6.1, §6.2).
    /// </summary>
    /// <exception cref="Http2ProtocolException">The frame is too short for its padding or priority.</exception>
    public static ReadOnlySpan<byte> Content(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var padding = 0;
        if (header.Has(FrameFlags.Padded))
        {
            if (payload.IsEmpty)
            {
                throw new Http2ProtocolException("a padded frame without a padding length");
            }
            padding = payload[0];
            payload = payload[1..];
        }
        if (header.Type == FrameType.Headers && header.Has(FrameFlags.Priority))
        {
            const int PriorityBytes = 5;
            if (payload.Length < PriorityBytes)
            {
                throw new Http2ProtocolException("a HEADERS frame that is too short for its priority");
            }
            payload = payload[PriorityBytes..];
        }
        if (padding > payload.Length)
        {
            throw new Http2ProtocolException("a frame with more padding than content");
        }
        return payload[..^padding];
    }
}

using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Contracts.Frames;

/// <summary>The result of decoding a frame.</summary>
internal enum FrameDecoding
{
    /// <summary>A complete frame with the correct checksum.</summary>
    Whole,

    /// <summary>More bytes are needed.</summary>
    Incomplete,

    /// <summary>
    /// The length exceeds the limit. No later byte can be trusted, so the caller closes the connection.
    /// </summary>
    TooLong,

    /// <summary>A checksum is wrong. No later byte can be trusted, so the caller closes the connection.</summary>
    Damaged,
}

/// <summary>The header of a frame. Length and kind are verified; the payload is not.</summary>
/// <param name="Checksum">CRC-32C over the rest of the header and the payload.</param>
/// <param name="PayloadBytes">Length of the payload, within the limit.</param>
/// <param name="Kind">
/// The purpose of the frame. A newer version can send a kind that this version does not know.
/// </param>
internal readonly record struct FrameHeader(uint Checksum, int PayloadBytes, FrameKind Kind)
{
    /// <summary>Header and payload together.</summary>
    public int FrameBytes => FrameCodec.HeaderBytes + PayloadBytes;
}

/// <summary>
/// Encodes and decodes frames, the messages on a peer connection after its handshake. Little-endian:
/// <code>
///  0  u32  CRC-32C over all following bytes, payload included
///  4  u32  length of the payload in bytes
///  8  u8   kind
///  9  u24  the lower bits of the CRC-32C over length and kind
/// 12  ...  payload
/// </code>
/// Length and kind have a checksum of their own, which is verified before the payload arrives. Otherwise a damaged
/// length would make the reader treat later frames as payload, and deliver nothing until that many bytes had arrived.
/// </summary>
internal static class FrameCodec
{
    /// <summary>Bytes before the payload.</summary>
    public const int HeaderBytes = 12;

    /// <summary>The default limit of a payload. A snapshot chunk and a large batch fit into it.</summary>
    public const int PayloadBytesMaxDefault = 16 * 1024 * 1024;

    private const int LengthOffset = 4;
    private const int KindOffset = 8;
    private const int HeaderSumBits = 24;

    /// <summary>Writes header and payload. Returns the number of bytes written.</summary>
    public static int Write(Span<byte> into, FrameKind kind, ReadOnlySpan<byte> payload) =>
        Write(into, kind, new FrameParts([], payload));

    /// <inheritdoc cref="Write(Span{byte}, FrameKind, ReadOnlySpan{byte})"/>
    public static int Write(Span<byte> into, FrameKind kind, FrameParts payload)
    {
        Check.That(kind != FrameKind.None);
        var frame = into[..(HeaderBytes + payload.Length)];
        BinaryPrimitives.WriteInt32LittleEndian(frame[LengthOffset..], payload.Length);
        frame[KindOffset] = (byte)kind;
        BinaryPrimitives.WriteUInt32LittleEndian(frame[KindOffset..], KindAndSum(frame));
        payload.CopyTo(frame[HeaderBytes..]);
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Crc32C.Of(frame[LengthOffset..]));
        return frame.Length;
    }

    /// <summary>
    /// Decodes only the header, which gives the size of the frame. <see cref="FrameDecoding.Whole"/> means that the
    /// length is undamaged and within the limit.
    /// </summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="payloadBytesMax">The largest accepted payload.</param>
    /// <param name="header">The header, if the result is <see cref="FrameDecoding.Whole"/>.</param>
    public static FrameDecoding ReadHeader(ReadOnlySpan<byte> input, int payloadBytesMax, out FrameHeader header)
    {
        header = default;
        if (input.Length < HeaderBytes)
        {
            return FrameDecoding.Incomplete;
        }
        if (BinaryPrimitives.ReadUInt32LittleEndian(input[KindOffset..]) != KindAndSum(input))
        {
            return FrameDecoding.Damaged;
        }
        var payloadBytes = BinaryPrimitives.ReadUInt32LittleEndian(input[LengthOffset..]);
        if (payloadBytes > (uint)payloadBytesMax)
        {
            return FrameDecoding.TooLong;
        }
        header = new FrameHeader(
            BinaryPrimitives.ReadUInt32LittleEndian(input), (int)payloadBytes, (FrameKind)input[KindOffset]);
        return FrameDecoding.Whole;
    }

    /// <summary>Whether the checksum in the header matches the header and the payload.</summary>
    /// <param name="header">The header's <see cref="HeaderBytes"/> bytes.</param>
    /// <param name="payload">The payload; it need not follow the header in memory.</param>
    public static bool IsIntact(ReadOnlySpan<byte> header, ReadOnlySpan<byte> payload)
    {
        var sum = Crc32C.Of(payload, Crc32C.Of(header[LengthOffset..HeaderBytes]));
        return sum == BinaryPrimitives.ReadUInt32LittleEndian(header);
    }

    /// <summary>Decodes the frame at the start of <paramref name="input"/>.</summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="payloadBytesMax">The largest accepted payload.</param>
    /// <param name="header">The header, if it is known to be undamaged.</param>
    /// <param name="payload">
    /// The payload, a slice of <paramref name="input"/>, if the result is <see cref="FrameDecoding.Whole"/>.
    /// </param>
    public static FrameDecoding Decode(
        ReadOnlySpan<byte> input, int payloadBytesMax, out FrameHeader header, out ReadOnlySpan<byte> payload)
    {
        payload = default;
        var read = ReadHeader(input, payloadBytesMax, out header);
        if (read != FrameDecoding.Whole)
        {
            return read;
        }
        if (input.Length - HeaderBytes < header.PayloadBytes)
        {
            return FrameDecoding.Incomplete;
        }
        var bytes = input.Slice(HeaderBytes, header.PayloadBytes);
        if (!IsIntact(input[..HeaderBytes], bytes))
        {
            return FrameDecoding.Damaged;
        }
        payload = bytes;
        return FrameDecoding.Whole;
    }

    private static uint KindAndSum(ReadOnlySpan<byte> header) =>
        header[KindOffset] | (Crc32C.Of(header[LengthOffset..(KindOffset + 1)]) << (32 - HeaderSumBits));
}

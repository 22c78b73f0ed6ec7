using System.Buffers.Binary;
using Synod.Paxos;

namespace Synod.Contracts.Frames;

/// <summary>
/// Encodes and decodes handshake messages. Little-endian:
/// <code>
///  0  8    magic: one byte over 127, "SYN", CR LF, Ctrl-Z, LF (no text protocol and no TLS record begins like this)
///  8  u16  protocol version of the sender
/// 10  u8   kind
/// 11  u8   zero when written, ignored when read
/// 12  u32  length of the body
/// 16  u32  CRC-32C over bytes 0 to 15 and the body
/// 20  ...  body
/// Hello body:   u64 cluster, u32 from, u32 to, u8 lane, 3 zero bytes, u32 incarnation, u32 feature level, 16 identity
/// Refusal body: text.  Welcome body: empty.
/// </code>
/// The header and the Refusal are the same in all versions, so that an old and a new node can tell each other why they
/// disconnect. Later versions can append fields to a body; unknown fields are ignored.
/// </summary>
internal static class HandshakeCodec
{
    /// <summary>The protocol version of this code.</summary>
    public const ushort Version = 3;

    /// <summary>Bytes before the body.</summary>
    public const int HeaderBytes = 20;

    /// <summary>The longest body. The limit is checked before the body is read.</summary>
    public const int BodyBytesMax = 1024;

    /// <summary>The longest message other than an Inquiry.</summary>
    public const int MessageBytesMax = HeaderBytes + BodyBytesMax;

    /// <summary>The longest body of an Inquiry. It has room for the longest member list.</summary>
    public const int InquiryBytesMax = 64 << 10;

    private const int HelloBodyBytes = 44;
    private const int VersionOffset = 8;
    private const int KindOffset = 10;
    private const int LengthOffset = 12;
    private const int ChecksumOffset = 16;

    private static ReadOnlySpan<byte> Magic => [0x89, (byte)'S', (byte)'Y', (byte)'N', 0x0D, 0x0A, 0x1A, 0x0A];

    /// <summary>Encodes a Hello.</summary>
    public static byte[] Write(in Hello hello)
    {
        Span<byte> body = stackalloc byte[HelloBodyBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(body, hello.ClusterId);
        BinaryPrimitives.WriteUInt32LittleEndian(body[8..], hello.From);
        BinaryPrimitives.WriteUInt32LittleEndian(body[12..], hello.To);
        BinaryPrimitives.WriteUInt32LittleEndian(body[16..], hello.Lane);
        BinaryPrimitives.WriteUInt32LittleEndian(body[20..], hello.Incarnation);
        BinaryPrimitives.WriteUInt32LittleEndian(body[24..], hello.FeatureLevel);
        BinaryPrimitives.WriteUInt128LittleEndian(body[28..], hello.Identity);
        return Write(HandshakeKind.Hello, body);
    }

    /// <summary>Encodes a Refusal.</summary>
    public static byte[] WriteRefusal(string reason) => Write(HandshakeKind.Refusal, RefusalText.Write(reason));

    /// <summary>Encodes a Welcome.</summary>
    public static byte[] WriteWelcome() => Write(HandshakeKind.Welcome, []);

    /// <summary>Encodes an Inquiry.</summary>
    public static byte[] WriteInquiry(ReadOnlySpan<byte> body) => Write(HandshakeKind.Inquiry, body);

    /// <summary>
    /// Decodes the message at the start of <paramref name="input"/>. Another protocol is recognised by its first byte.
    /// </summary>
    /// <param name="input">The received bytes.</param>
    /// <param name="message">The message, if the result is <see cref="HandshakeDecoding.Whole"/>.</param>
    /// <param name="bytesNeeded">
    /// The length of the message as far as it is known: that of the header, then that of the whole message. A caller
    /// that reads no more leaves the next message in the socket.
    /// </param>
    public static HandshakeDecoding Decode(ReadOnlySpan<byte> input, out HandshakeMessage message, out int bytesNeeded)
    {
        message = default;
        bytesNeeded = HeaderBytes;
        var magicBytes = Math.Min(input.Length, Magic.Length);
        if (!input[..magicBytes].SequenceEqual(Magic[..magicBytes]))
        {
            return HandshakeDecoding.Foreign;
        }
        if (input.Length < HeaderBytes)
        {
            return HandshakeDecoding.Incomplete;
        }
        var kind = (HandshakeKind)input[KindOffset];
        var isCurrent = BinaryPrimitives.ReadUInt16LittleEndian(input[VersionOffset..]) == Version;
        if (!isCurrent && kind != HandshakeKind.Refusal)
        {
            return HandshakeDecoding.UnknownVersion;
        }
        var bodyBytes = BinaryPrimitives.ReadUInt32LittleEndian(input[LengthOffset..]);
        if (bodyBytes > (kind == HandshakeKind.Inquiry ? InquiryBytesMax : BodyBytesMax))
        {
            return HandshakeDecoding.BadLength;
        }
        bytesNeeded = HeaderBytes + (int)bodyBytes;
        if (input.Length < bytesNeeded)
        {
            return HandshakeDecoding.Incomplete;
        }
        var body = input[HeaderBytes..bytesNeeded];
        return IsIntact(input[..HeaderBytes], body) ? DecodeBody(kind, body, out message) : HandshakeDecoding.Damaged;
    }

    /// <summary>
    /// The protocol version of a message whose result was <see cref="HandshakeDecoding.UnknownVersion"/>.
    /// </summary>
    public static ushort VersionOf(ReadOnlySpan<byte> message) =>
        BinaryPrimitives.ReadUInt16LittleEndian(message[VersionOffset..]);

    private static bool IsIntact(ReadOnlySpan<byte> header, ReadOnlySpan<byte> body) =>
        Crc32C.Of(body, Crc32C.Of(header[..ChecksumOffset]))
        == BinaryPrimitives.ReadUInt32LittleEndian(header[ChecksumOffset..]);

    private static HandshakeDecoding DecodeBody(
        HandshakeKind kind, ReadOnlySpan<byte> body, out HandshakeMessage message)
    {
        message = default;
        switch (kind)
        {
            case HandshakeKind.Hello when body.Length < HelloBodyBytes:
                return HandshakeDecoding.BadLength;
            case HandshakeKind.Hello:
                message = new HandshakeMessage(kind, ReadHello(body), null);
                return HandshakeDecoding.Whole;
            case HandshakeKind.Refusal:
                message = new HandshakeMessage(kind, default, RefusalText.Read(body));
                return HandshakeDecoding.Whole;
            case HandshakeKind.Inquiry:
                message = new HandshakeMessage(kind, default, null) { Body = body.ToArray() };
                return HandshakeDecoding.Whole;
            case HandshakeKind.Welcome:
                message = new HandshakeMessage(kind, default, null);
                return HandshakeDecoding.Whole;
            default:
                return HandshakeDecoding.UnknownKind;
        }
    }

    private static Hello ReadHello(ReadOnlySpan<byte> body) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(body),
        BinaryPrimitives.ReadUInt32LittleEndian(body[8..]),
        BinaryPrimitives.ReadUInt32LittleEndian(body[12..]),
        body[16],
        BinaryPrimitives.ReadUInt32LittleEndian(body[20..]),
        BinaryPrimitives.ReadUInt32LittleEndian(body[24..]),
        BinaryPrimitives.ReadUInt128LittleEndian(body[28..]));

    private static byte[] Write(HandshakeKind kind, ReadOnlySpan<byte> body)
    {
        var message = new byte[HeaderBytes + body.Length];
        var header = message.AsSpan(0, HeaderBytes);
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt16LittleEndian(header[VersionOffset..], Version);
        header[KindOffset] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(header[LengthOffset..], body.Length);
        body.CopyTo(message.AsSpan(HeaderBytes));
        var sum = Crc32C.Of(body, Crc32C.Of(header[..ChecksumOffset]));
        BinaryPrimitives.WriteUInt32LittleEndian(header[ChecksumOffset..], sum);
        return message;
    }
}

using System.Buffers.Binary;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>
/// The start of every message after the handshake. The frames follow it, encoded as on TCP. Little-endian:
/// <code>
///  0  u64  number of the message; one without frames repeats the number of the last message with frames
///  8  i64  frames that the receiver may send in this session, counted from its start
/// 16  i64  bytes that the receiver may send; a frame may begin below this number
/// 24  ...  frames
/// </code>
/// An empty message means that the sender has closed the session.
/// </summary>
/// <param name="Number">The number of the message. A gap shows that ZeroMQ has dropped a message.</param>
/// <param name="FramesMax">The credit in frames.</param>
/// <param name="BytesMax">The credit in bytes.</param>
internal readonly record struct Envelope(ulong Number, long FramesMax, long BytesMax)
{
    public const int Bytes = 24;

    public static Envelope Read(ReadOnlySpan<byte> message) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(message),
        BinaryPrimitives.ReadInt64LittleEndian(message[8..]),
        BinaryPrimitives.ReadInt64LittleEndian(message[16..]));

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(into, Number);
        BinaryPrimitives.WriteInt64LittleEndian(into[8..], FramesMax);
        BinaryPrimitives.WriteInt64LittleEndian(into[16..], BytesMax);
    }
}

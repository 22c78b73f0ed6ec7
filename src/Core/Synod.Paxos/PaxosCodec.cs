using System.Buffers.Binary;
using Synod.Paxos.Codec;
using Synod.Paxos.Multi;

namespace Synod.Paxos;

/// <summary>Turns the messages and durable records of this library into bytes, for a network or a disk.</summary>
/// <remarks>
/// A frame has a byte for the version, a byte for the kind, the fields in the order of their declaration, and a
/// CRC-32C. It does not contain its length, so send the length first on a stream. Later releases read these frames.
/// </remarks>
public static class PaxosCodec
{
    /// <summary>The length of the longest frame. The reader of a stream can refuse a higher length at once.</summary>
    public const int FrameBytesMax = 64 * 1024 * 1024;

    private const byte Version = 1;
    private const int ChecksumBytes = sizeof(uint);
    private const int FrameBytesMin = 2 + ChecksumBytes;

    /// <summary>Encodes a message or a durable record.</summary>
    /// <exception cref="ArgumentException">The item is neither, has invalid fields, or is too long.</exception>
    public static byte[] Encode(object item)
    {
        ArgumentNullException.ThrowIfNull(item);
        var writer = new StateWriter();
        writer.WriteByte(Version);
        try
        {
            new FieldWriter(writer).OneOf(Layouts.All, item);
            RequireLength(writer.Length + ChecksumBytes);
        }
        catch (FormatException e)
        {
            throw new ArgumentException(e.Message, nameof(item), e);
        }
        var checksum = Crc32C.Of(writer.Written);
        BinaryPrimitives.WriteUInt32LittleEndian(writer.Take(ChecksumBytes), checksum);
        return writer.Written.ToArray();
    }

    /// <summary>Encodes a message of a <see cref="Replica"/> with its sender, for <see cref="Deliver"/>.</summary>
    /// <param name="from">The replica, its incarnation, and the number of its configuration in this turn.</param>
    /// <param name="output">The output of the turn, before it is cleared.</param>
    /// <param name="outgoing">An element of <see cref="ReplicaOutput.Outgoing"/>.</param>
    public static byte[] Encode(Sender from, ReplicaOutput output, Outgoing outgoing) =>
        Encode((from, ReplicaMessages.Find(output, outgoing)));

    /// <summary>Decodes one frame of any kind, for a <c>switch</c>. The caller may then reuse the buffer.</summary>
    /// <exception cref="FormatException">The frame is damaged, invalid, or from a later release.</exception>
    public static object Decode(ReadOnlySpan<byte> frame)
    {
        RequireLength(frame.Length);
        var content = frame[..^ChecksumBytes];
        if (Crc32C.Of(content) != BinaryPrimitives.ReadUInt32LittleEndian(frame[^ChecksumBytes..]))
        {
            throw new FormatException("The checksum is wrong: the bytes are damaged, or are not exactly one frame.");
        }
        if (content[0] != Version)
        {
            throw new FormatException($"The frame has version {content[0]}, but this release reads version {Version}.");
        }
        var reader = new FieldReader(content[1..].ToArray());
        var item = reader.OneOf(Layouts.All, null);
        return reader.IsAtEnd ? item : throw new FormatException($"Further bytes follow the {item.GetType()}.");
    }

    /// <summary>Decodes one frame of a known kind, such as a record on disk.</summary>
    /// <exception cref="FormatException">The frame cannot be read, or is of another kind.</exception>
    public static T Decode<T>(ReadOnlySpan<byte> frame)
        where T : struct => Decode(frame) switch
        {
            T item => item,
            var other => throw new FormatException($"The frame holds a {other.GetType()}, not a {typeof(T)}."),
        };

    /// <summary>Decodes a message with its sender, and passes it to the right <c>Step</c> of the replica.</summary>
    /// <exception cref="FormatException">The frame is no such message. The replica is unchanged.</exception>
    public static void Deliver(ReadOnlySpan<byte> frame, Replica replica, Instant now, ReplicaOutput output)
    {
        var (from, message) = Decode<(Sender, object)>(frame);
        ReplicaMessages.Step(replica, now, from, message, output);
    }

    private static void RequireLength(int bytes)
    {
        if (bytes is < FrameBytesMin or > FrameBytesMax)
        {
            throw new FormatException($"A frame has {FrameBytesMin} to {FrameBytesMax} bytes, not {bytes}.");
        }
    }
}

using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

internal enum ChunkMessage : byte
{
    Keep = 1,
    Fetch = 2,
    Answer = 3,

    /// <summary>Its content and that of its answer are pages of a census.</summary>
    Census = 4,

    /// <summary>
    /// Asks whether an upload can still run. The lower half of the address is the id of a blob of the receiver, or the
    /// upper half is the number of a peer to which it may have a link.
    /// </summary>
    FindUpload = 5,

    /// <summary>
    /// Fetches a chunk that is only passed on to a client. Like a read of the own disk, it is checked with a CRC-32C of
    /// address and content, which replaces the address in the answer.
    /// </summary>
    Read = 6,

    /// <summary>Like a Keep without content, but a sound disk reads nothing. It begins with format 9.</summary>
    Share = 7,
}

/// <summary>
/// The first byte of the packets that are no <see cref="ChunkPacket"/>, and do not use the bulk lane.
/// </summary>
internal enum MemberMessage : byte
{
    Report = 16,
    Request = 17,
    Result = 18,
}

/// <summary>A request about one chunk, or the answer with the same ticket.</summary>
internal readonly record struct ChunkPacket(
    ChunkMessage Message, ChunkId Id, ReadOnlyMemory<byte> Content = default, ulong Ticket = 0,
    ChunkStatus Status = ChunkStatus.Failed)
{
    private const int IdAt = 1 + 1 + 8;
    private const int ContentAt = IdAt + ChunkId.Bytes;

    /// <summary>Returns null for a malformed packet.</summary>
    public static ChunkPacket? Read(ReadOnlyMemory<byte> frame)
    {
        var reader = new ByteReader(frame);
        var (message, status, ticket) = ((ChunkMessage)reader.U8(), (ChunkStatus)reader.U8(), reader.U64());
        return frame.Length is >= ContentAt and <= ContentAt + ChunkId.ContentBytesMax && Enum.IsDefined(message)
            ? new ChunkPacket(message, ChunkId.Read(frame.Span[IdAt..]), frame[ContentAt..], ticket, status)
            : null;
    }

    /// <summary>The answer to a request for content.</summary>
    public ChunkPacket AnswerWith(ReadOnlyMemory<byte> content) => new(
        ChunkMessage.Answer, Message == ChunkMessage.Read ? ChecksumOf(content) : Id, content, Ticket,
        ChunkStatus.Done);

    /// <summary>Whether an answer has the content that this request asks for.</summary>
    public bool IsContentOf(ChunkPacket answer) =>
        Message == ChunkMessage.Read ? ChecksumOf(answer.Content) == answer.Id : ChunkId.Of(answer.Content.Span) == Id;

    /// <summary>Writes what precedes the content.</summary>
    public void WriteHeader(ByteWriter writer)
    {
        writer.U8((byte)Message);
        writer.U8((byte)Status);
        writer.U64(Ticket);
        Id.ToBytes().CopyTo(writer.Take(ChunkId.Bytes));
    }

    private ChunkId ChecksumOf(ReadOnlyMemory<byte> content) =>
        new(0, Crc32C.Of(content.Span, Crc32C.Of(Id.ToBytes())));
}

using System.Buffers.Binary;
using Synod.Api.Redis.Members;

namespace Synod.Api.Redis.Channels;

/// <summary>The kinds of subscriptions, which have separate names. The numbers are part of the wire format.</summary>
internal enum ChannelKind : byte
{
    Plain = 0,
    Pattern = 1,
    Shard = 2,
}

/// <summary>A message for subscribers.</summary>
/// <param name="Kind">Plain or shard.</param>
/// <param name="Channel">The channel.</param>
/// <param name="Payload">The message.</param>
/// <param name="CountAt">
/// If a change has made it: the position of a digit 0 in the answer that stands for the number of receivers, or -1.
/// </param>
internal sealed record Publication(
    ChannelKind Kind, ReadOnlyMemory<byte> Channel, ReadOnlyMemory<byte> Payload, int CountAt = -1)
{
    public const int ChannelBytesMax = 16 << 10;
    public const int PayloadBytesMax = 1 << 20;

    /// <summary>Even the smallest share of work compares an ordinary pattern with a channel of this length.</summary>
    private const int ShortChannelBytesMax = 256;

    /// <summary>Begins the outcome of a change that has published. No answer of the protocol begins with it.</summary>
    private const byte OutcomeMark = (byte)'P';

    public bool IsTooLong => Channel.Length > ChannelBytesMax || Payload.Length > PayloadBytesMax;

    /// <summary>Whether the members must first confirm that they can compare the channel with their patterns.</summary>
    public bool NeedsCheck => Kind == ChannelKind.Plain && Channel.Length > ShortChannelBytesMax;

    /// <summary>
    /// The outcome of a change with its messages. The node of the client sends them when the change is chosen.
    /// </summary>
    public static byte[] ToOutcome(ReadOnlyMemory<byte> answer, IEnumerable<Publication> publications)
    {
        List<ReadOnlyMemory<byte>> fields = [answer];
        foreach (var publication in publications)
        {
            var head = new byte[1 + sizeof(int)];
            head[0] = (byte)publication.Kind;
            BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(1), publication.CountAt);
            fields.AddRange(head, publication.Channel, publication.Payload);
        }
        return [OutcomeMark, .. MemberMessages.Join(fields).Span];
    }

    public static (ReadOnlyMemory<byte> Answer, List<Publication> Publications) FromOutcome(
        ReadOnlyMemory<byte> outcome)
    {
        if (outcome.Span[0] != OutcomeMark)
        {
            return (outcome, []);
        }
        var fields = MemberMessages.Split(outcome[1..]);
        return (fields[0], [.. fields.Skip(1).Chunk(3).Select(static part => new Publication(
            (ChannelKind)part[0].Span[0], part[1], part[2],
                BinaryPrimitives.ReadInt32LittleEndian(part[0].Span[1..])))]);
    }
}

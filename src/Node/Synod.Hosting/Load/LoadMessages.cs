using System.Text;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;

namespace Synod.Hosting.Load;

/// <summary>Asks a member for its recent requests.</summary>
/// <param name="Cluster">The id of the cluster.</param>
/// <param name="Member">The number of the member. A stranger at its address does not answer.</param>
/// <param name="Seconds">How far to look back.</param>
/// <param name="OnlyUser">Null for all users.</param>
internal sealed record LoadQuestion(ulong Cluster, uint Member, int Seconds, string? OnlyUser);

/// <summary>
/// The bytes of an inquiry for the load, and of its answer. A member of an earlier release takes the question for a
/// malformed report, and answers with its own one.
/// </summary>
internal static class LoadMessages
{
    /// <summary>It leaves room for one more user, and for a sum for each protocol.</summary>
    private const int NamedBytesMax = HandshakeCodec.InquiryBytesMax - (4 << 10);

    private static ReadOnlySpan<byte> QuestionMark => "synod load?"u8;

    private static ReadOnlySpan<byte> AnswerMark => "synod load:"u8;

    public static byte[] Write(LoadQuestion question)
    {
        var writer = new ByteWriter();
        writer.U64(question.Cluster);
        writer.U32(question.Member);
        writer.U32((uint)question.Seconds);
        WriteUser(writer, question.OnlyUser);
        return [.. QuestionMark, .. writer.Span];
    }

    /// <summary>Returns null for any other inquiry.</summary>
    public static LoadQuestion? ReadQuestion(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(QuestionMark))
        {
            return null;
        }
        var reader = new ByteReader(bytes[QuestionMark.Length..]);
        var question = new LoadQuestion(reader.U64(), reader.U32(), (int)reader.U32(), ReadUser(ref reader));
        return !reader.IsBad && question.Seconds is > 0 and <= RequestHistory.SecondsMax ? question : null;
    }

    /// <summary>If the rows do not fit into an inquiry, those with the fewest requests lose their user.</summary>
    public static byte[] Write(IEnumerable<LoadRow> rows)
    {
        var writer = new ByteWriter();
        List<LoadRow> others = [];
        foreach (var row in rows.OrderByDescending(static row => row.Requests))
        {
            if (writer.Length < NamedBytesMax)
            {
                WriteRow(writer, row);
            }
            else
            {
                others.Add(row with { User = null });
            }
        }
        foreach (var row in Sum(others))
        {
            WriteRow(writer, row);
        }
        return [.. AnswerMark, .. writer.Span];
    }

    /// <summary>Returns null for any other answer.</summary>
    public static List<LoadRow>? ReadRows(ReadOnlyMemory<byte> bytes)
    {
        if (!bytes.Span.StartsWith(AnswerMark))
        {
            return null;
        }
        var reader = new ByteReader(bytes[AnswerMark.Length..]);
        List<LoadRow> rows = [];
        while (!reader.IsAtEnd)
        {
            rows.Add(new(ReadUser(ref reader), ReadText(ref reader), reader.I64(), reader.I64(), reader.I64()));
        }
        return reader.IsBad ? null : rows;
    }

    /// <summary>One row for each user and protocol, with the most requests first.</summary>
    public static IEnumerable<LoadRow> Sum(IEnumerable<LoadRow> rows) =>
        from row in rows
        group new Traffic(row.Requests, row.ReceivedBytes, row.SentBytes) by (row.User, row.Protocol) into same
        let sum = same.Aggregate(static (one, other) => one + other)
        orderby sum.Requests descending, sum.SentBytes descending
        select new LoadRow(same.Key.User, same.Key.Protocol, sum.Requests, sum.ReceivedBytes, sum.SentBytes);

    private static void WriteRow(ByteWriter writer, LoadRow row)
    {
        WriteUser(writer, row.User);
        writer.Bytes(Encoding.UTF8.GetBytes(row.Protocol));
        writer.I64(row.Requests);
        writer.I64(row.ReceivedBytes);
        writer.I64(row.SentBytes);
    }

    private static void WriteUser(ByteWriter writer, string? user)
    {
        writer.U8(user is null ? (byte)0 : (byte)1);
        if (user is not null)
        {
            writer.Bytes(Encoding.UTF8.GetBytes(user));
        }
    }

    private static string? ReadUser(ref ByteReader reader) => reader.Flag() ? ReadText(ref reader) : null;

    private static string ReadText(ref ByteReader reader) => Encoding.UTF8.GetString(reader.Bytes().Span);
}

using System.Globalization;
using System.Text;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Storage.Identity;

/// <summary>The format of the identity file: a text that an operator can read, with a checksum at its end.</summary>
internal static class DirectoryText
{
    /// <summary>
    /// The format of every directory before the gate opens. It includes the formats 1 and 3 to 7. To raise one of
    /// those, only this file is rewritten, because each journal record and each snapshot contains its own format.
    /// </summary>
    internal const int BaseFormat = 8;

    /// <summary>The format of a cluster whose members have all left the release 0.5.0, which refuses it.</summary>
    internal const int GateFormat = 9;

    internal const int NameCharactersMax = 256;

    private const string Title = "synod data directory";
    private const int LinesBeforeMembers = 7;

    /// <summary>It is not read. Its records look like those of format 1, but contain different decrees.</summary>
    private const int UnreleasedFormat = 2;

    /// <summary>From this format on, the text ends with the incarnation and the member list.</summary>
    private const int MembershipFormat = 4;

    internal enum Verdict
    {
        Intact,

        /// <summary>Intact, but below <see cref="BaseFormat"/>.</summary>
        EarlierFormat,
        Damaged,
        OtherFormat,
    }

    internal static byte[] Write(DirectoryRecord record, ulong serial)
    {
        Check.That(record.Name.Length <= NameCharactersMax && !record.Name.Any(char.IsControl));
        var text = new StringBuilder();
        Line(text, $"{Title}, format {record.Format}");
        Line(text, $"serial {serial}");
        Line(text, $"identity {record.Identity}");
        Line(text, $"cluster {record.ClusterId:x16}");
        Line(text, $"node {record.Node.Number} {record.Name}");
        Line(text, $"journal {(record.JournalBegun ? "begun" : "none")}");
        Line(text, $"active {(record.Active ? "yes" : "no")}");
        foreach (var member in record.Members)
        {
            Line(text, $"member {member.Node.Number} {member.Identity}");
        }
        Line(text, $"incarnation {record.Incarnation}");
        Line(text, $"list {Convert.ToBase64String(record.MemberList.Span)}");
        var body = text.ToString();
        return Encoding.UTF8.GetBytes($"{body}checksum {ChecksumOf(body)}\n");
    }

    internal static Verdict Read(ReadOnlySpan<byte> bytes, out DirectoryRecord? record, out ulong serial)
    {
        record = null;
        serial = 0;
        var text = Encoding.UTF8.GetString(bytes);
        var last = text.LastIndexOf("checksum ", StringComparison.Ordinal);
        if (last < 0 || text[last..] != $"checksum {ChecksumOf(text[..last])}\n")
        {
            return Verdict.Damaged;
        }
        var lines = text[..last].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var format = Enumerable.Range(1, GateFormat)
            .FirstOrDefault(known => lines.FirstOrDefault() == $"{Title}, format {known}");
        if (format is 0 or UnreleasedFormat)
        {
            return Verdict.OtherFormat;
        }
        try
        {
            record = format < MembershipFormat ? Parse(lines, out serial) : ParseWithList(lines, out serial);
            record = record.WithFormat(format);
            return format < BaseFormat ? Verdict.EarlierFormat : Verdict.Intact;
        }
        catch (FormatException)
        {
            return Verdict.Damaged;
        }
    }

    private static DirectoryRecord ParseWithList(string[] lines, out ulong serial) =>
        Parse([.. lines.SkipLast(2)], out serial) with
        {
            Incarnation = uint.Parse(After(lines[^2], "incarnation "), CultureInfo.InvariantCulture),
            MemberList = Convert.FromBase64String(After(lines[^1], "list ")),
        };

    private static DirectoryRecord Parse(string[] lines, out ulong serial)
    {
        if (lines.Length < LinesBeforeMembers)
        {
            throw new FormatException();
        }
        serial = ulong.Parse(After(lines[1], "serial "), CultureInfo.InvariantCulture);
        var node = After(lines[4], "node ").Split(' ', 2);
        var members = lines[LinesBeforeMembers..].Select(static line =>
        {
            var parts = After(line, "member ").Split(' ', 2);
            return new MemberIdentity(NodeOf(parts[0]), IdentityOf(parts[^1]));
        });
        return new DirectoryRecord(
            IdentityOf(After(lines[2], "identity ")),
            ulong.Parse(After(lines[3], "cluster "), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
            NodeOf(node[0]), node[^1], After(lines[5], "journal ") == "begun", After(lines[6], "active ") == "yes",
            [.. members]);
    }

    private static string After(string line, string word) =>
        line.StartsWith(word, StringComparison.Ordinal) ? line[word.Length..] : throw new FormatException();

    private static NodeId NodeOf(string text) => new(uint.Parse(text, CultureInfo.InvariantCulture));

    private static DataIdentity IdentityOf(string text) =>
        new(UInt128.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));

    private static string ChecksumOf(string body) =>
        Crc32C.Of(Encoding.UTF8.GetBytes(body)).ToString("x8", CultureInfo.InvariantCulture);

    private static void Line(StringBuilder text, FormattableString line) =>
        text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
}

using System.Text;
using System.Text.Json;
using Synod.Contracts.Typed;

namespace Synod.Api.Console.Tables;

/// <summary>Reads a file of JSON Lines with rows.</summary>
internal static class RowFile
{
    /// <summary>A stored row has up to 1 MiB. A longer line is not read to its end.</summary>
    private const int LineLengthMax = 2 << 20;

    private const string Form =
        """Each line is one object: {"state":"...","table":"...","key":"...","value":...}. jq -c writes such lines""";

    private static readonly UTF8Encoding s_utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>The rows from the beginning of the file, with the numbers of their lines.</summary>
    /// <exception cref="StateFormatException">A line is no row.</exception>
    public static IEnumerable<(int Number, RowLine Row)> Read(Stream file)
    {
        using var reader = Open(file);
        Dictionary<(string State, string Name, uint? Format), RowLine> described = [];
        for (var number = 1; ReadLine(reader, number) is { } text; number++)
        {
            if (string.IsNullOrWhiteSpace(text))
            {
                continue;
            }
            var row = Parse(text, number);
            var format = (row.State, row.FormatName, row.Format);
            var before = described.GetValueOrDefault(format);
            row = row with
            {
                Enums = row.Enums ?? before?.Enums,
                Calculated = row.Calculated ?? before?.Calculated,
                Upgrades = row.Upgrades ?? before?.Upgrades,
            };
            if (row is not { Enums: null, Calculated: null, Upgrades: null })
            {
                described[format] = row;
            }
            yield return (number, row);
        }
    }

    /// <summary>The reader skips the byte order mark of its encoding. Its detection would hide invalid bytes.</summary>
    private static StreamReader Open(Stream file)
    {
        file.Position = 0;
        return new StreamReader(file, s_utf8, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
    }

    private static string? ReadLine(StreamReader reader, int number)
    {
        var line = new StringBuilder();
        try
        {
            for (var next = reader.Read(); next != '\n'; next = reader.Read())
            {
                if (next < 0)
                {
                    return line.Length == 0 ? null : line.ToString();
                }
                if (line.Append((char)next).Length > LineLengthMax)
                {
                    throw Mistake(number, $"it has more than {LineLengthMax} characters. {Form}");
                }
            }
            return line.ToString();
        }
        catch (DecoderFallbackException)
        {
            throw Mistake(
                number, "this line or one soon after it is not UTF-8. Unpack a compressed file, or save it as UTF-8");
        }
    }

    private static RowLine Parse(string text, int number)
    {
        try
        {
            var row = JsonSerializer.Deserialize(text, RowJson.Default.RowLine);
            if (row is null or { Value.ValueKind: JsonValueKind.Undefined or JsonValueKind.Null })
            {
                throw Mistake(number, $"it has no value. {Form}");
            }
            _ = RowJson.TextOf(row); // Only writing finds half a surrogate pair in the value.
            return row;
        }
        catch (JsonException e)
        {
            var reason = e.Message.Split(" Path: ")[0]
                .Replace(typeof(RowLine).FullName!, "row", StringComparison.Ordinal);
            throw Mistake(number, $"at {e.Path}: {reason} {Form}");
        }
    }

    private static StateFormatException Mistake(int number, string problem) => new($"line {number}: {problem}");
}

using System.Globalization;
using System.Text;

namespace Synod.Simulator.Redis;

/// <summary>An answer in RESP2. Each character of a text stands for one byte.</summary>
/// <param name="Type">The first byte.</param>
/// <param name="Text">A line or a string; null for an array and for a missing value.</param>
/// <param name="Items">The items of an array; otherwise null.</param>
internal sealed record RespReply(char Type, string? Text, RespReply[]? Items = null)
{
    public bool IsError => Type == '-';

    /// <summary>Whether an EXEC has found a watched key changed.</summary>
    public bool IsNullArray => Type == '*' && Items is null;

    public int Number => int.Parse(Text!, CultureInfo.InvariantCulture);

    public static byte[] Encode(string[] command) => Encoding.Latin1.GetBytes(
        $"*{command.Length}\r\n{string.Concat(command.Select(static word => $"${word.Length}\r\n{word}\r\n"))}");

    /// <summary>Returns null if the answer is not complete.</summary>
    public static RespReply? TryRead(string received, ref int position)
    {
        var end = received.IndexOf("\r\n", position, StringComparison.Ordinal);
        if (end < 0)
        {
            return null;
        }
        var line = new RespReply(received[position], received[(position + 1)..end]);
        position = end + 2;
        if (line.Type is not ('$' or '*'))
        {
            return line;
        }
        if (line.Number < 0)
        {
            return line with { Text = null };
        }
        if (line.Type == '$')
        {
            var start = position;
            position += line.Number + 2;
            return position > received.Length ? null : line with { Text = received.Substring(start, line.Number) };
        }
        var items = new RespReply[line.Number];
        for (var i = 0; i < items.Length; i++)
        {
            if (TryRead(received, ref position) is not { } item)
            {
                return null;
            }
            items[i] = item;
        }
        return new RespReply('*', null, items);
    }

    public override string ToString() =>
        Items is not null ? $"[{string.Join<RespReply>(' ', Items)}]"
        : Type == '$' && Text is not null ? $"{Text.Length} bytes"
        : $"{Type}{Text ?? "null"}";
}

using System.Globalization;

namespace Synod.Api.Redis.Protocol;

/// <summary>
/// A command in the form that people type into <c>telnet</c>: words between spaces, with quotes and escapes as in
/// Redis.
/// </summary>
internal sealed class InlineCommand
{
    private readonly List<byte[]> _words = [];
    private readonly List<byte> _word = [];

    /// <summary>The number of words.</summary>
    public int Count => _words.Count;

    /// <summary>A word, without its quotes.</summary>
    public ReadOnlySpan<byte> this[int index] => _words[index];

    /// <summary>Splits a line.</summary>
    /// <returns>False if a quote is not closed, or something follows a closing quote.</returns>
    public bool TrySplit(ReadOnlySpan<byte> line)
    {
        _words.Clear();
        while (true)
        {
            line = line.TrimStart(" \t\r\n\0"u8);
            if (line.IsEmpty)
            {
                return true;
            }
            _word.Clear();
            if (!TryReadWord(ref line))
            {
                return false;
            }
            _words.Add([.. _word]);
        }
    }

    private bool TryReadWord(ref ReadOnlySpan<byte> line)
    {
        while (!line.IsEmpty && !IsSpace(line[0]))
        {
            var next = line[0];
            line = line[1..];
            if (next is (byte)'"' or (byte)'\'')
            {
                return TryReadQuoted(ref line, next) && (line.IsEmpty || IsSpace(line[0]));
            }
            _word.Add(next);
        }
        return true;
    }

    private bool TryReadQuoted(ref ReadOnlySpan<byte> line, byte quote)
    {
        while (!line.IsEmpty)
        {
            var next = line[0];
            line = line[1..];
            if (next == quote)
            {
                return true;
            }
            if (next != (byte)'\\' || line.IsEmpty || (quote == (byte)'\'' && line[0] != quote))
            {
                _word.Add(next);
                continue;
            }
            if (line.Length >= 3 && line[0] == (byte)'x' && byte.TryParse(
                line.Slice(1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value))
            {
                _word.Add(value);
                line = line[3..];
                continue;
            }
            _word.Add(line[0] switch
            {
                (byte)'n' => (byte)'\n',
                (byte)'r' => (byte)'\r',
                (byte)'t' => (byte)'\t',
                (byte)'b' => (byte)'\b',
                (byte)'a' => (byte)'\a',
                var other => other,
            });
            line = line[1..];
        }
        return false;
    }

    private static bool IsSpace(byte value) => value is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n' or 0;
}

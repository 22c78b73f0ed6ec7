using System.Globalization;
using System.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>A command of a <see cref="CommandFile"/>.</summary>
/// <param name="Line">The line at which it begins, from 1.</param>
/// <param name="Words">Its name and arguments.</param>
internal readonly record struct FileCommand(long Line, IReadOnlyList<byte[]> Words);

/// <summary>
/// Reads a file of commands: in the format of the Redis protocol, or one on each line as people type them. It skips
/// a byte order mark, blank lines and lines that begin with <c>#</c>. Lines can end with or without a carriage return.
/// </summary>
/// <param name="stream">The file, at its beginning.</param>
internal sealed class CommandFile(Stream stream)
{
    private const int WordsMax = 1 << 20;
    private const int WordBytesMax = 64 << 20;

    /// <summary>The longest typed line. It has room for the largest value with an escape for each byte.</summary>
    private const int LineBytesMax = RespLimits.CommandBytesMax;

    private readonly InlineCommand _typed = new();
    private long _linesEnded;
    private bool _isAtEnd;

    /// <summary>
    /// Whether Redis has written the file. Then typed commands are damage, and a last command that lacks any byte is
    /// left out, as Redis does after a crash.
    /// </summary>
    internal bool IsAppendOnly { get; init; }

    /// <summary>Whether the last command of an append-only file was left out.</summary>
    internal bool IsCut { get; private set; }

    /// <summary>Reads the next command; null at the end of the file.</summary>
    /// <exception cref="InvalidDataException">The message names the line and the cause.</exception>
    public FileCommand? Read()
    {
        for (var line = _linesEnded + 1; ReadLine() is { } bytes; line = _linesEnded + 1)
        {
            var text = (line == 1 && !IsAppendOnly ? WithoutByteOrderMark(bytes) : bytes).Trim(" \t\r"u8);
            if (text is [(byte)'*', ..])
            {
                return IsAppendOnly ? ReadUnlessCut(line, text) : new FileCommand(line, ReadWords(line, text));
            }
            // A comment with a carriage return can hide commands.
            if (text is not ([] or [(byte)'#', ..]) || text.Contains((byte)'\r'))
            {
                return IsAppendOnly ? throw Damaged(line) : new FileCommand(line, Split(line, text));
            }
        }
        return null;
    }

    private static ReadOnlySpan<byte> WithoutByteOrderMark(ReadOnlySpan<byte> line) =>
        line.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line;

    private List<byte[]> Split(long line, ReadOnlySpan<byte> text)
    {
        if (text.Contains((byte)0))
        {
            throw Invalid(
                line, "the line has a zero byte, so the file is not text in UTF-8. Unpack a packed file, save a text "
                + "as UTF-8, and import an RDB file by its path");
        }
        if (text.Contains((byte)'\r'))
        {
            throw Invalid(line, "the line contains a carriage return; save the file as text with line feeds");
        }
        return _typed.TrySplit(text)
            ? [.. Enumerable.Range(0, _typed.Count).Select(index => _typed[index].ToArray())]
            : throw Invalid(line, "a quote is not closed, or no space follows it");
    }

    private FileCommand? ReadUnlessCut(long line, ReadOnlySpan<byte> header)
    {
        try
        {
            var words = ReadWords(line, header);
            IsCut = _isAtEnd;
            return IsCut ? null : new FileCommand(line, words);
        }
        catch (InvalidDataException) when (_isAtEnd)
        {
            IsCut = true;
            return null;
        }
    }

    private List<byte[]> ReadWords(long line, ReadOnlySpan<byte> header)
    {
        var count = NumberOf(header, WordsMax) is > 0 and var number
            ? number : throw Invalid(line, $"the number of words after * must be between 1 and {WordsMax}");
        var words = new List<byte[]>();
        while (words.Count < count)
        {
            var lengthLine = _linesEnded + 1;
            var text = (ReadLine() ?? throw Cut(line)).AsSpan().Trim(" \t\r"u8);
            if (text is not [(byte)'$', ..] || NumberOf(text, WordBytesMax) is not (>= 0 and var length))
            {
                throw _linesEnded < lengthLine
                    ? Cut(line) : Invalid(lengthLine, $"$ and a length up to {WordBytesMax} are expected here");
            }
            var word = new byte[length];
            if (stream.ReadAtLeast(word, length, throwOnEndOfStream: false) < length)
            {
                _isAtEnd = true;
                throw Cut(line);
            }
            _linesEnded += word.AsSpan().Count((byte)'\n');
            if (ReadLine() is not (null or [] or [(byte)'\r']))
            {
                throw Invalid(lengthLine + 1, $"the value does not have the {length} bytes that the line before it says");
            }
            words.Add(word);
        }
        return words;
    }

    /// <summary>The number after the first byte; -1 if there is none, or if it is too high.</summary>
    private static int NumberOf(ReadOnlySpan<byte> text, int max) =>
        int.TryParse(text[1..], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number : -1;

    /// <summary>Reads up to the next line feed. Returns null at the end of the file.</summary>
    private byte[]? ReadLine()
    {
        var bytes = new List<byte>();
        for (int next; (next = stream.ReadByte()) != '\n'; bytes.Add((byte)next))
        {
            if (next < 0)
            {
                _isAtEnd = true;
                return bytes.Count == 0 ? null : [.. bytes];
            }
            if (bytes.Count == LineBytesMax)
            {
                throw Invalid(_linesEnded + 1, $"the line has more than {LineBytesMax} bytes");
            }
        }
        _linesEnded++;
        return [.. bytes];
    }

    private static InvalidDataException Cut(long line) =>
        Invalid(line, "the file ends inside this command, so it is incomplete; copy or export it again");

    private static InvalidDataException Damaged(long line) => Invalid(
        line, "the file is damaged here; redis-check-aof --fix on a copy removes this line and all that follow");

    private static InvalidDataException Invalid(long line, string cause) => new($"line {line}: {cause}");
}

using System.Buffers.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>The result of <see cref="RespParser.Read"/>.</summary>
internal enum ParseStatus
{
    /// <summary>The command has not arrived completely.</summary>
    Incomplete,

    /// <summary>A complete command, perhaps an empty one.</summary>
    Complete,

    /// <summary>The bytes are no command; the connection cannot continue.</summary>
    Faulty,
}

/// <summary>
/// Finds the arguments of commands in received bytes, without copies or allocations. An incomplete command is continued
/// where the parser stopped, so slow clients cost no more time than fast ones.
/// </summary>
internal sealed class RespParser
{
    public const string ErrorStart = "Protocol error: ";

    private const int NoCommand = -1;

    /// <summary>Room for more arguments is freed after their command, or idle connections would keep it.</summary>
    private const int KeptArgumentsMax = 256;

    private InlineCommand? _inline;
    private (int Start, int Length)[] _arguments = new (int, int)[8];
    private int _announced = NoCommand;
    private int _bulkLength = NoCommand;
    private int _position;

    /// <summary>The number of arguments of the command, including its name.</summary>
    public int Count { get; private set; }

    /// <summary>The length of the complete command in the input.</summary>
    public int Consumed => _position;

    /// <summary>The length that the input needs for the argument that has arrived in part; otherwise 0.</summary>
    public int EndOfOpenArgument => _bulkLength == NoCommand ? 0 : _position + _bulkLength + 2;

    /// <summary>The error in the input, with the same text as in Redis.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Looks for a command at the start of the input.</summary>
    /// <param name="input">The received bytes. After an incomplete command, they must begin with the bytes of the last
    /// call.</param>
    public ParseStatus Read(ReadOnlySpan<byte> input)
    {
        if (_announced == NoCommand)
        {
            Count = 0;
            _position = 0;
            _inline = null;
            if (_arguments.Length > KeptArgumentsMax)
            {
                _arguments = new (int, int)[KeptArgumentsMax];
            }
            if (input.IsEmpty)
            {
                return ParseStatus.Incomplete;
            }
            if (input[0] != (byte)'*')
            {
                return ReadInline(input);
            }
            var header = ReadLength(input, isBulk: false, RespLimits.ArgumentsMax, out var count);
            if (header != ParseStatus.Complete)
            {
                _position = 0;
                return header;
            }
            _announced = Math.Max(count, 0);
        }
        while (Count < _announced)
        {
            var status = ReadArgument(input);
            if (status != ParseStatus.Complete)
            {
                return status;
            }
        }
        _announced = NoCommand;
        return ParseStatus.Complete;
    }

    /// <summary>An argument of the complete command.</summary>
    /// <param name="input">The input of the last call.</param>
    /// <param name="index">0 for the name.</param>
    public ReadOnlySpan<byte> Argument(ReadOnlySpan<byte> input, int index) =>
        _inline is not null ? _inline[index] : input.Slice(_arguments[index].Start, _arguments[index].Length);

    private ParseStatus ReadArgument(ReadOnlySpan<byte> input)
    {
        if (_bulkLength == NoCommand)
        {
            if (_position >= input.Length)
            {
                return ParseStatus.Incomplete;
            }
            if (input[_position] != (byte)'$')
            {
                return Fault($"expected '$', got '{(char)input[_position]}'");
            }
            var header = ReadLength(input, isBulk: true, RespLimits.ArgumentBytesMax, out var length);
            if (header != ParseStatus.Complete)
            {
                return header;
            }
            if (length < 0 || _position + length > RespLimits.CommandBytesMax)
            {
                return Fault(KnownErrors.InvalidBulkLength);
            }
            _bulkLength = length;
        }
        if (input.Length - _position < _bulkLength + 2)
        {
            return ParseStatus.Incomplete;
        }
        if (Count == _arguments.Length)
        {
            Array.Resize(ref _arguments, 2 * Count);
        }
        _arguments[Count++] = (_position, _bulkLength);
        _position += _bulkLength + 2;
        _bulkLength = NoCommand;
        return ParseStatus.Complete;
    }

    /// <summary>Reads a line like <c>*3</c> or <c>$12</c> and moves the position to the next line.</summary>
    private ParseStatus ReadLength(ReadOnlySpan<byte> input, bool isBulk, int max, out int length)
    {
        length = 0;
        var line = input[(_position + 1)..];
        var end = line.IndexOf((byte)'\r');
        if (end < 0 || end + 1 >= line.Length)
        {
            return line.Length <= RespLimits.LineBytesMax
                ? ParseStatus.Incomplete
                : Fault(isBulk ? KnownErrors.LongBulkCount : KnownErrors.LongMultibulkCount);
        }
        if (!Utf8Parser.TryParse(line[..end], out length, out var used) || used != end || length > max)
        {
            return Fault(isBulk ? KnownErrors.InvalidBulkLength : KnownErrors.InvalidMultibulkLength);
        }
        _position += 1 + end + 2;
        return ParseStatus.Complete;
    }

    private ParseStatus ReadInline(ReadOnlySpan<byte> input)
    {
        var end = input.IndexOf((byte)'\n');
        if (end < 0)
        {
            return input.Length <= RespLimits.LineBytesMax
                ? ParseStatus.Incomplete
                : Fault(KnownErrors.LongInlineRequest);
        }
        var line = input[..end];
        _inline = new InlineCommand();
        if (!_inline.TrySplit(line.EndsWith("\r"u8) ? line[..^1] : line))
        {
            return Fault("unbalanced quotes in request");
        }
        _position = end + 1;
        Count = _inline.Count;
        return ParseStatus.Complete;
    }

    private ParseStatus Fault(string error)
    {
        Error = ErrorStart + error;
        return ParseStatus.Faulty;
    }
}

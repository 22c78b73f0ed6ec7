using System.Buffers;
using System.Buffers.Text;
using System.Text;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Protocol;

/// <summary>Writes answers in version 2 or 3 of the Redis protocol.</summary>
internal sealed class ReplyWriter(IBufferWriter<byte> output)
{
    /// <summary>The longest line with a number.</summary>
    private const int NumberBytesMax = 32;

    /// <summary>Longer errors come from scripts.</summary>
    private const int LimitErrorBytesMax = 512;

    private (int OfClient, int OfServer) _errors;

    /// <summary>The version of the protocol: 2 or 3.</summary>
    public int Protocol { get; set; } = 2;

    /// <summary>Set for the answers that go to a client.</summary>
    public LimitRefusals? Refusals { get; init; }

    /// <summary>Set by each error which says that no quorum has answered.</summary>
    public bool HasLackedQuorum { get; set; }

    /// <summary>The number of bytes so far, if they go to an <see cref="AnswerBuffer"/>.</summary>
    public int Position => ((AnswerBuffer)output).Written.Length;

    /// <summary>Copies an answer that is already in the form of the protocol.</summary>
    public void Raw(ReadOnlySpan<byte> reply)
    {
        if (reply is [(byte)'-', .. var error])
        {
            CountError(error);
        }
        output.Write(reply);
    }

    /// <summary>The answer OK.</summary>
    public void Ok() => output.Write("+OK\r\n"u8);

    /// <summary>A short text without line breaks.</summary>
    public void Simple(ReadOnlySpan<byte> text)
    {
        output.Write("+"u8);
        output.Write(text);
        output.Write("\r\n"u8);
    }

    /// <summary>An error. Its first word is the code that clients check.</summary>
    public void Error(string error) =>
        Raw(Encoding.UTF8.GetBytes($"-{error.Replace('\r', ' ').Replace('\n', ' ')}\r\n"));

    /// <summary>A whole number.</summary>
    public void Integer(long value) => Line((byte)':', value);

    /// <summary>1 or 0.</summary>
    public void Integer(bool value) => output.Write(value ? ":1\r\n"u8 : ":0\r\n"u8);

    /// <summary>True or false. In version 2 it is a number.</summary>
    public void Boolean(bool value) =>
        output.Write(Protocol == 2 ? value ? ":1\r\n"u8 : ":0\r\n"u8 : value ? "#t\r\n"u8 : "#f\r\n"u8);

    /// <summary>Any bytes.</summary>
    public void Bulk(ReadOnlySpan<byte> value)
    {
        Line((byte)'$', value.Length);
        output.Write(value);
        output.Write("\r\n"u8);
    }

    /// <summary>A text as bytes.</summary>
    public void Bulk(string value) => Bulk(Encoding.UTF8.GetBytes(value));

    /// <summary>Null in place of a value.</summary>
    public void Null() => output.Write(Protocol == 2 ? "$-1\r\n"u8 : "_\r\n"u8);

    /// <summary>Null in place of an array.</summary>
    public void NullArray() => output.Write(Protocol == 2 ? "*-1\r\n"u8 : "_\r\n"u8);

    /// <summary>Begins an array; its elements follow.</summary>
    public void Array(int count) => Line((byte)'*', count);

    /// <summary>Begins a map; a key and a value for each entry follow. In version 2 it is an array.</summary>
    public void Map(int count) => Line((byte)(Protocol == 2 ? '*' : '%'), Protocol == 2 ? 2 * count : count);

    /// <summary>Begins a set; its members follow. In version 2 it is an array.</summary>
    public void Set(int count) => Line((byte)(Protocol == 2 ? '*' : '~'), count);

    /// <summary>Begins a push message, which does not answer a command. In version 2 it is an array.</summary>
    public void Push(int count) => Line((byte)(Protocol == 2 ? '*' : '>'), count);

    /// <summary>A floating-point number. In version 2 it is a text.</summary>
    public void Double(double value)
    {
        var text = Numbers.TextOf(value);
        if (Protocol == 2)
        {
            Bulk(text);
            return;
        }
        output.Write(Encoding.ASCII.GetBytes($",{text}\r\n"));
    }

    /// <summary>A long text for people.</summary>
    public void Text(string text)
    {
        if (Protocol == 2)
        {
            Bulk(text);
            return;
        }
        var bytes = Encoding.UTF8.GetBytes("txt:" + text);
        Line((byte)'=', bytes.Length);
        output.Write(bytes);
        output.Write("\r\n"u8);
    }

    /// <summary>The errors since the last call, by their cause.</summary>
    public (int OfClient, int OfServer) TakeErrorCounts()
    {
        var errors = _errors;
        _errors = default;
        return errors;
    }

    private void CountError(ReadOnlySpan<byte> error)
    {
        var kind = ErrorKinds.Of(error);
        if (kind is ErrorKind.Command or ErrorKind.Limit)
        {
            _errors.OfClient++;
        }
        else
        {
            _errors.OfServer++;
        }
        HasLackedQuorum |= kind == ErrorKind.NoQuorum;
        if (kind is ErrorKind.Limit or ErrorKind.Full && error.Length <= LimitErrorBytesMax)
        {
            Refusals?.Add(Encoding.UTF8.GetString(error).TrimEnd());
        }
    }

    private void Line(byte kind, long value)
    {
        var line = output.GetSpan(NumberBytesMax);
        line[0] = kind;
        _ = Utf8Formatter.TryFormat(value, line[1..], out var length);
        line[length + 1] = (byte)'\r';
        line[length + 2] = (byte)'\n';
        output.Advance(length + 3);
    }
}

using System.Buffers;
using System.Globalization;
using System.Text;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>An answer of HTTP/1.1. Its body is valid until the next request of its connection.</summary>
internal sealed record HttpAnswer(string Head, ReadOnlyMemory<byte> Body)
{
    public int Status => int.Parse(Head.AsSpan("HTTP/1.1 ".Length, 3), CultureInfo.InvariantCulture);

    public string Text => Encoding.UTF8.GetString(Body.Span);

    public string? Header(string name)
    {
        var start = Head.IndexOf($"\n{name}:", StringComparison.OrdinalIgnoreCase);
        return start < 0 ? null : Head[(start + name.Length + 2)..Head.IndexOf('\r', start)].Trim();
    }
}

/// <summary>One request of HTTP/1.1 at a time. It does not copy a body whose length is known.</summary>
internal abstract class HttpConnection(Target target, Port port) : Connection(target, port)
{
    private readonly Mailbox<HttpAnswer> _answers = new();
    private readonly ArrayBufferWriter<byte> _chunks = new();
    private HttpAnswer? _answer;
    private int? _length;
    private bool _hasNoBody;

    protected string Host { get; } = target.Cluster.AddressOf(port, target.Node);

    protected Task<HttpAnswer> RequestAsync(string method, string path, string headers, ReadOnlyMemory<byte> body)
    {
        _hasNoBody = method == "HEAD";
        Write(Encoding.ASCII.GetBytes($"{method} {path} HTTP/1.1\r\n{headers}content-length: {body.Length}\r\n\r\n"));
        Write(body.Span);
        return _answers.ReadAsync();
    }

    protected sealed override int Take(ReadOnlyMemory<byte> input)
    {
        if (_answer is null)
        {
            return TakeHead(input.Span);
        }
        if (_length is not { } length)
        {
            return TakeChunk(input.Span);
        }
        if (input.Length < length)
        {
            return 0;
        }
        End(input[..length]);
        return length;
    }

    private int TakeHead(ReadOnlySpan<byte> input)
    {
        var end = input.IndexOf("\r\n\r\n"u8);
        if (end < 0)
        {
            return 0;
        }
        _answer = new HttpAnswer(Encoding.ASCII.GetString(input[..(end + 2)]), default);
        _length = _answer.Header("content-length") is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
        _chunks.ResetWrittenCount();
        if (_hasNoBody || _length == 0 || _answer.Status == 204)
        {
            End(default);
        }
        return end + 4;
    }

    private int TakeChunk(ReadOnlySpan<byte> input)
    {
        var digits = input.IndexOf("\r\n"u8);
        var length = digits < 0 ? 0 : int.Parse(input[..digits], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        if (digits < 0 || input.Length < digits + length + 4)
        {
            return 0;
        }
        _chunks.Write(input.Slice(digits + 2, length));
        if (length == 0)
        {
            End(_chunks.WrittenMemory);
        }
        return digits + length + 4;
    }

    private void End(ReadOnlyMemory<byte> body)
    {
        var answer = _answer! with { Body = body };
        _answer = null;
        _answers.Add(answer);
    }
}

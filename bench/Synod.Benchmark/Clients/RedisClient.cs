using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>An answer in RESP2. The number of a string or an array is its length, and that of a null is -1.</summary>
internal readonly record struct RedisReply(long Number, ReadOnlyMemory<byte> Bytes, RedisReply[] Items)
{
    public bool IsOk => Bytes.Span.SequenceEqual("OK"u8);

    public RedisReply this[int index] => Items[index];
}

/// <summary>Speaks RESP2. Commands that are sent before their answers are awaited form a pipeline.</summary>
internal sealed class RedisClient(Target target) : Connection(target, Port.Redis), IClient<RedisClient>
{
    private readonly Mailbox<RedisReply> _replies = new();

    // Where the search for the end of the reply continues, and how many values it still lacks there.
    private int _scanned;
    private long _missing = 1;

    public static Task<RedisClient> ConnectAsync(Target target) => Task.FromResult(new RedisClient(target));

    /// <summary>Opens a further connection, which ends with the row.</summary>
    public RedisClient ConnectToNextNode() => new(Target with { Node = (Target.Node + 1) % Target.Cluster.Nodes });

    public Task<RedisReply> Call(params ReadOnlySpan<Word> words)
    {
        WriteHead('*', words.Length);
        foreach (var word in words)
        {
            WriteHead('$', word.Bytes.Length);
            Write(word.Bytes.Span);
            Write("\r\n"u8);
        }
        return _replies.ReadAsync();
    }

    /// <summary>The next message that no command has asked for.</summary>
    public Task<RedisReply> ReadAsync() => _replies.ReadAsync();

    protected override int Take(ReadOnlyMemory<byte> input)
    {
        while (_missing > 0)
        {
            var rest = input.Span[_scanned..];
            var line = rest.IndexOf((byte)'\n') + 1;
            var number = line > 0 ? NumberOf(rest) : 0;
            var length = line > 0 && rest[0] == '$' && number >= 0 ? line + (int)number + 2 : line;
            if (line == 0 || length > rest.Length)
            {
                return 0;
            }
            _scanned += length;
            _missing += rest[0] == '*' ? Math.Max(number, 0) - 1 : -1;
        }
        ReadOnlyMemory<byte> reply = input[.._scanned].ToArray();
        var taken = _scanned;
        _scanned = 0;
        _missing = 1;
        _replies.Add(Parse(ref reply));
        return taken;
    }

    private static long NumberOf(ReadOnlySpan<byte> line) =>
        Utf8Parser.TryParse(line[1..], out long number, out _) ? number : 0;

    private static RedisReply Parse(ref ReadOnlyMemory<byte> input)
    {
        var line = input[..input.Span.IndexOf((byte)'\r')];
        var number = NumberOf(line.Span);
        input = input[(line.Length + 2)..];
        switch ((char)line.Span[0])
        {
            case '-':
                throw new BenchmarkException(Encoding.UTF8.GetString(line.Span));
            case '$' when number >= 0:
                var bytes = input[..(int)number];
                input = input[(bytes.Length + 2)..];
                return new RedisReply(number, bytes, []);
            case '*' when number >= 0:
                var items = new RedisReply[number];
                for (var index = 0; index < items.Length; index++)
                {
                    items[index] = Parse(ref input);
                }
                return new RedisReply(number, default, items);
            default:
                return new RedisReply(number, line[1..], []);
        }
    }

    private void WriteHead(char kind, int number)
    {
        Span<byte> head = stackalloc byte[16];
        head[0] = (byte)kind;
        number.TryFormat(head[1..], out var digits, provider: CultureInfo.InvariantCulture);
        "\r\n"u8.CopyTo(head[(1 + digits)..]);
        Write(head[..(digits + 3)]);
    }
}

using System.Globalization;
using System.Text;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.Protocol.ZeroMq;

namespace Synod.Benchmark.Clients;

/// <summary>A DEALER with one request at a time, or a SUB.</summary>
internal sealed class ZeroMqSocket(Target target) : Connection(target, Port.ZeroMq), IClient<ZeroMqSocket>
{
    /// <summary>The place of the first result in an answer.</summary>
    public const int Result = 2;

    private readonly MessageParser _parser = new(int.MaxValue, int.MaxValue);
    private readonly MessageWriter _writer = new();
    private readonly Mailbox<Message> _messages = new();
    private bool _isGreeted;

    public static Task<ZeroMqSocket> ConnectAsync(Target target) => ConnectAsync(target, "DEALER");

    public static long NumberOf(ReadOnlyMemory<byte> frame) => long.Parse(frame.Span, CultureInfo.InvariantCulture);

    public async Task<Message> CallAsync(string command, params Word[] arguments)
    {
        Send([command, "", 1, .. arguments]);
        var answer = await _messages.ReadAsync();
        return answer[1].Span.SequenceEqual("done"u8)
            ? answer
            : throw new BenchmarkException(Encoding.UTF8.GetString(answer[answer.Count - 1].Span));
    }

    /// <summary>Opens a second socket, which follows the changes of keys with this prefix.</summary>
    public async Task<ZeroMqSocket> SubscribeAsync(string prefix)
    {
        var subscriber = await ConnectAsync(Target, "SUB");
        subscriber.Send($"\u00010 {prefix}");
        await subscriber._messages.ReadAsync();
        return subscriber;
    }

    /// <summary>The value of the next change. A heartbeat has only its topic and two revisions.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadChangeAsync()
    {
        while (true)
        {
            if (await _messages.ReadAsync() is { Count: > 3 } update)
            {
                return update[update.Count - 1];
            }
        }
    }

    public override void Dispose()
    {
        _parser.Dispose();
        base.Dispose();
    }

    protected override int Take(ReadOnlyMemory<byte> input)
    {
        if (!_isGreeted)
        {
            _isGreeted = input.Length >= Greeting.Length;
            return _isGreeted ? Greeting.Length : 0;
        }
        var rest = input;
        if (_parser.TryRead(ref rest, out var message))
        {
            _messages.Add(message);
        }
        return input.Length - rest.Length;
    }

    private static async Task<ZeroMqSocket> ConnectAsync(Target target, string type)
    {
        var socket = new ZeroMqSocket(target);
        socket.Write(Greeting.Create());
        socket.Write(ProtocolCommands.Ready(type));
        await socket._messages.ReadAsync();
        return socket;
    }

    private void Send(params ReadOnlySpan<Word> frames)
    {
        _writer.Clear();
        foreach (var frame in frames)
        {
            _writer.Frame(frame.Bytes.Span);
        }
        Write(_writer.End());
    }
}

using System.Net.Sockets;
using Synod.Protocol.ZeroMq;

namespace Synod.Client.ZeroMq.Tests;

/// <summary>Serves one request with any number of messages. The connection stays open if the result is true.</summary>
internal delegate Task<bool> Script(string[] request, Func<Frame[], Task> send);

/// <summary>A server that behaves as a test wants, behind a socket file.</summary>
internal sealed class ScriptedServer : IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-script-").FullName;
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _ending = new();
    private readonly Script _script;
    private readonly Task _accepting;

    public ScriptedServer(Script script)
    {
        _script = script;
        _listener.Bind(new UnixDomainSocketEndPoint(Path.Combine(_directory, "zmq")));
        _listener.Listen();
        _accepting = AcceptAsync();
    }

    public string Url => $"ipc://{_directory}/zmq";

    /// <summary>The answer that a request was carried out.</summary>
    public static Frame[] Done(string[] request, params Frame[] results) => [request[2], "done", .. results];

    /// <summary>Any other answer.</summary>
    public static Frame[] Refusal(string[] request, string status, string reason) =>
        [request[2], status, reason, "as the test wants"];

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _ending.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task AcceptAsync()
    {
        List<Task> running = [];
        try
        {
            while (true)
            {
                running.Add(ServeAsync(await _listener.AcceptAsync(_ending.Token)));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            await Task.WhenAll(running);
        }
    }

    private async Task ServeAsync(Socket client)
    {
        using var stream = new NetworkStream(client, ownsSocket: true);
        using var parser = new MessageParser(int.MaxValue, 1000);
        var buffer = new byte[10_000];
        try
        {
            await stream.WriteAsync(Greeting.Create(), _ending.Token);
            await stream.ReadExactlyAsync(new byte[Greeting.Length], _ending.Token);
            while (await stream.ReadAsync(buffer, _ending.Token) is > 0 and var count)
            {
                ReadOnlyMemory<byte> input = buffer.AsMemory(0, count);
                while (parser.TryRead(ref input, out var message))
                {
                    if (message.IsCommand)
                    {
                        await stream.WriteAsync(ProtocolCommands.Ready("ROUTER"), _ending.Token);
                    }
                    else if (!await _script(FramesOf(message), SendAsync))
                    {
                        return;
                    }
                }
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // One side is closed.
        }

        async Task SendAsync(Frame[] frames)
        {
            var writer = new MessageWriter();
            foreach (var frame in frames)
            {
                writer.Frame(frame.Bytes.Span);
            }
            await stream.WriteAsync(writer.End().ToArray(), _ending.Token);
        }
    }

    private static string[] FramesOf(Message message) =>
        [.. Enumerable.Range(0, message.Count).Select(index => new Frame(message[index]).ToString())];
}

using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>A client that shows every frame, and sends no pings.</summary>
internal sealed class RawClient : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TcpClient _socket = new() { NoDelay = true };
    private readonly List<string> _events = [];
    private int _xid;

    public RawClient(int port)
    {
        _socket.Connect(IPAddress.Loopback, port);
        Stream = _socket.GetStream();
    }

    public Stream Stream { get; set; }

    public long Session { get; private set; }

    public byte[] Password { get; private set; } = [];

    public int Timeout { get; private set; }

    public static async Task<RawClient> OpenAsync(int port, int timeout = 600_000)
    {
        var client = new RawClient(port);
        Assert.NotNull(await client.HandshakeAsync(timeout: timeout));
        return client;
    }

    public static async Task<string> WordAsync(int port, string word)
    {
        using var client = new RawClient(port);
        await client.Stream.WriteAsync(Encoding.ASCII.GetBytes(word));
        using var reader = new StreamReader(client.Stream);
        return await reader.ReadToEndAsync().WaitAsync(Patience);
    }

    /// <summary>Returns the answer; null if the server has closed the connection instead.</summary>
    public async Task<byte[]?> HandshakeAsync(
        long session = 0, byte[]? password = null, long seen = 0, int timeout = 600_000, bool hasFlag = true)
    {
        object[] flag = hasFlag ? [false] : [];
        await Stream.WriteAsync(Call.FrameOf([0, seen, timeout, session, password ?? new byte[16], .. flag]));
        var answer = await ReadFrameAsync();
        var reader = new JuteReader(answer);
        (_, Timeout, Session, Password) = (reader.Int(), reader.Int(), reader.Long(), reader.Buffer().ToArray());
        return answer;
    }

    public async Task SendAsync(params Call[] calls) => await Stream.WriteAsync(
        calls.SelectMany(call => call.ToFrame(call.Op switch
        {
            OpCode.Ping => -2,
            OpCode.Auth => -4,
            _ => ++_xid,
        })).ToArray());

    /// <summary>Returns the next reply, and keeps the events before it. Null at the end of the connection.</summary>
    public async Task<Reply?> ReceiveAsync()
    {
        while (await ReadFrameAsync() is { } frame)
        {
            var reply = Reply.Read(frame);
            if (!reply.IsEvent)
            {
                return reply;
            }
            _events.Add(reply.Event);
        }
        return null;
    }

    public async Task<Reply> CallAsync(Call call)
    {
        await SendAsync(call);
        return await ReceiveAsync() ?? throw new IOException($"The connection has ended after {call}.");
    }

    /// <summary>Runs calls that must succeed, and returns the last reply.</summary>
    public async Task<Reply> RunAsync(params Call[] calls)
    {
        await SendAsync(calls);
        Reply? last = null;
        foreach (var call in calls)
        {
            last = await ReceiveAsync();
            Assert.True(last?.Error == ErrorCode.Ok, $"{call.Op}: {last?.Error}");
        }
        return last!;
    }

    public async Task<ErrorCode> ErrorAsync(Call call) => (await CallAsync(call)).Error;

    /// <summary>The events that have come before the last reply.</summary>
    public string[] TakeEvents()
    {
        string[] events = [.. _events];
        _events.Clear();
        return events;
    }

    /// <summary>The events of all changes so far.</summary>
    public async Task<string[]> EventsAsync()
    {
        await CallAsync(Call.Exists("/"));
        return TakeEvents();
    }

    public async Task<byte[]?> ReadFrameAsync()
    {
        using var deadline = new CancellationTokenSource(Patience);
        try
        {
            var length = new byte[sizeof(int)];
            await Stream.ReadExactlyAsync(length, deadline.Token);
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await Stream.ReadExactlyAsync(frame, deadline.Token);
            return frame;
        }
        catch (IOException)
        {
            return null; // The server has closed the connection.
        }
    }

    public void Dispose() => _socket.Dispose();
}

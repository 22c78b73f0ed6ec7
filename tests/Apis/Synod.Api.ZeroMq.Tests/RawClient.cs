using System.Net;
using Synod.Client.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>Sends exactly the frames that a test wants, as a socket of a given type.</summary>
internal sealed class RawClient : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly ZeroMqConnection _connection;

    private RawClient(ZeroMqConnection connection) => _connection = connection;

    public static async Task<RawClient> ConnectAsync(
        ServerUnderTest server, string socketType = "DEALER", NetworkCredential? login = null)
    {
        return new RawClient(
            await ZeroMqConnection.OpenAsync(server.Url, socketType, login, Patience, CancellationToken.None));
    }

    public Task SendAsync(params Frame[] frames) => _connection.SendAsync(frames, CancellationToken.None);

    public async Task<string[]> ReceiveAsync()
    {
        using var deadline = new CancellationTokenSource(Patience);
        var message = await _connection.ReceiveAsync(deadline.Token);
        return [.. Enumerable.Range(0, message.Count).Select(index => new Frame(message[index]).ToString())];
    }

    /// <summary>Sends a request and returns all frames of its answer.</summary>
    public async Task<string[]> AskAsync(params Frame[] frames)
    {
        await SendAsync(frames);
        return await ReceiveAsync();
    }

    /// <summary>Subscribes to a topic.</summary>
    public Task SubscribeAsync(string topic) => SendAsync(new Frame((byte[])[1, .. ((Frame)topic).Bytes.Span]));

    /// <summary>The next update that is not a heartbeat.</summary>
    public async Task<string[]> NextChangeAsync()
    {
        while (true)
        {
            if (await ReceiveAsync() is { Length: > 3 } change)
            {
                return change;
            }
        }
    }

    public void Dispose() => _connection.Dispose();
}

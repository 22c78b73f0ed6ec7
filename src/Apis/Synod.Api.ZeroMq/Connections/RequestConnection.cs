using Synod.Api.ZeroMq.Messages;
using Synod.Api.ZeroMq.Requests;
using Synod.Engine.Requests;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Connections;

/// <summary>
/// The connection of a REQ or DEALER socket. Requests run at the same time, and each is answered when it ends. If too
/// many requests are in progress, or the client does not read its answers, no further requests are read.
/// </summary>
#pragma warning disable CA1001 // The semaphore needs no disposal, because nothing uses its wait handle.
internal sealed class RequestConnection(
    MessageChannel client, CommandTable commands, ZeroMqApiOptions options, ByteBudget received)
#pragma warning restore CA1001
{
    /// <summary>The most proxies between client and server.</summary>
    private const int EnvelopeFramesMax = 16;

    private readonly SemaphoreSlim _room = new(options.RequestsPerConnectionMax - 1);

    public RequestMetrics Metrics => client.Metrics;

    /// <summary>The login of the handshake; null for an anonymous client.</summary>
    public ClientLogin? Login { get; init; }

    public Caller Caller => Login?.Caller ?? Caller.Anonymous;

    /// <summary>Whether further answers are discarded.</summary>
    public bool HasEnded => client.Channel.IsClosed;

    /// <summary>Whether there is room for another answer.</summary>
    public bool HasRoom(int bytes) => client.Outbox.HasRoom(bytes);

    /// <summary>Serves requests until the client or the node closes the connection.</summary>
    public Task RunAsync(MessageParser parser) => client.ReadAllAsync(parser, TakeAsync);

    /// <summary>Sends an answer. Any thread may call it, once for each request.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="requestBytes">The length of the request, whose memory is free now.</param>
    public void Answer(ReadOnlySpan<byte> answer, int requestBytes)
    {
        received.Return(requestBytes);
        client.Push(answer);
        _room.Release();
    }

    private async ValueTask TakeAsync(Message message)
    {
        var ends = client.Channel.Ending;
        if (message.IsCommand)
        {
            client.Push(ProtocolCommands.PongFor(message));
            await client.Outbox.WaitForRoomAsync().ConfigureAwait(false);
            return;
        }
        if (Login is { HasEarlyPassword: true })
        {
            await Login.CheckEarlyPasswordAsync(ends).ConfigureAwait(false);
        }
        var request = new Request(message, EnvelopeOf(message), this);
        received.Take(message.Length);
        Metrics.Received(Caller.Name, message.Length);
        if (message.Problem is { } problem)
        {
            request.NotDone(message.IsProblemTemporary ? Reasons.Retry : Reasons.Limit, problem);
        }
        else
        {
            commands.Run(request);
        }
        // The next request gets its place before it is read, because a message that waits counts in no budget.
        if (!_room.Wait(0, CancellationToken.None))
        {
            await _room.WaitAsync(ends).ConfigureAwait(false);
        }
        await client.Outbox.WaitForRoomAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// The number of frames before the command. Each proxy adds an id, which ZeroMQ begins with a zero byte. A REQ
    /// socket adds an empty frame, perhaps after an id that its program has chosen. A DEALER socket adds nothing.
    /// Later frames are not searched: the arguments of an unknown command can look like another request.
    /// </summary>
    private int EnvelopeOf(Message message)
    {
        var proxies = 0;
        while (proxies < Math.Min(message.Count, EnvelopeFramesMax) && message[proxies].Span is [0, ..])
        {
            proxies++;
        }
        return IsCommand(message, proxies) ? proxies
            : IsEmpty(message, proxies) ? proxies + 1
            : IsEmpty(message, proxies + 1) && IsCommand(message, proxies + 2) ? proxies + 2
            : proxies;
    }

    private bool IsCommand(Message message, int index) =>
        index < message.Count && commands.Find(message[index].Span) is not null;

    private static bool IsEmpty(Message message, int index) => index < message.Count && message[index].IsEmpty;
}

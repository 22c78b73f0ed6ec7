using System.IO.Pipelines;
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
internal sealed class RequestConnection
{
    /// <summary>The most proxies between client and server.</summary>
    private const int EnvelopeFramesMax = 16;

    private readonly CommandTable _commands;
    private readonly ZeroMqApiOptions _options;
    private readonly ByteBudget _received;
    private readonly Outbox _outbox;
    private readonly AsyncSignal _room = new();
    private readonly TimeProvider _time;
    private int _running;

    public RequestConnection(
        CommandTable commands, ZeroMqApiOptions options, ByteBudget received, ByteBudget unsent, PipeWriter output,
        RequestMetrics metrics, TimeProvider time)
    {
        Metrics = metrics;
        _received = received;
        _time = time;
        _commands = commands;
        _options = options;
        _outbox = new Outbox(output, options.UnsentBytesPerConnectionMax, unsent, options.StallMax)
        {
            RoomAgain = _room.Set,
            Metrics = metrics,
            Time = time,
        };
    }

    public RequestMetrics Metrics { get; }

    /// <summary>The login of the handshake; null for an anonymous client.</summary>
    public ClientLogin? Login { get; init; }

    public Caller Caller => Login?.Caller ?? Caller.Anonymous;

    /// <summary>Why the node closes the connection for lack of memory; otherwise null.</summary>
    public string? Overload { get; private set; }

    /// <summary>Whether further answers are discarded.</summary>
    public bool HasEnded => _outbox.IsEnded;

    /// <summary>Whether there is room for another answer.</summary>
    public bool HasRoom(int bytes) => _outbox.HasRoom(bytes);

    /// <summary>Serves requests until the client or the node closes the connection.</summary>
    public Task RunAsync(PipeReader input, MessageParser parser, CancellationToken closed) =>
        new ClientConnection(input, parser, _outbox, _time).RunAsync(TakeAsync, closed);

    /// <summary>Sends an answer. Any thread may call it, once for each request.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="requestBytes">The length of the request, whose memory is free now.</param>
    public void Answer(ReadOnlySpan<byte> answer, int requestBytes)
    {
        _received.Return(requestBytes);
        _outbox.Post(answer);
        if (Interlocked.Decrement(ref _running) == _options.RequestsPerConnectionMax - 1)
        {
            _room.Set();
        }
    }

    private async ValueTask TakeAsync(Message message, CancellationToken ends)
    {
        if (message.IsCommand)
        {
            _outbox.Post(ProtocolCommands.PongFor(message));
            await WaitForRoomAsync(ends).ConfigureAwait(false);
            return;
        }
        if (Login is { HasEarlyPassword: true })
        {
            await Login.CheckEarlyPasswordAsync(ends).ConfigureAwait(false);
        }
        var request = new Request(message, EnvelopeOf(message), this);
        if (request.RepeatedBytes() is > Outbox.SmallBytes and var repeated && !HasRoom(repeated))
        {
            Overload = "Even a refusal of the request would exceed the budget for answers.";
            throw new IOException(Overload);
        }
        _received.Take(message.Length);
        Metrics.Received(message.Length);
        Interlocked.Increment(ref _running);
        if (message.Problem is { } problem)
        {
            request.NotDone(message.IsProblemTemporary ? Reasons.Retry : Reasons.Limit, problem);
        }
        else
        {
            _commands.Run(request);
        }
        await WaitForRoomAsync(ends).ConfigureAwait(false);
    }

    private async ValueTask WaitForRoomAsync(CancellationToken ends)
    {
        while (Volatile.Read(ref _running) >= _options.RequestsPerConnectionMax || !_outbox.HasRoom())
        {
            await _room.WaitAsync(ends).ConfigureAwait(false);
        }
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
        index < message.Count && _commands.Find(message[index].Span) is not null;

    private static bool IsEmpty(Message message, int index) => index < message.Count && message[index].IsEmpty;
}

using Synod.Hosting.Channels;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Messages;

/// <summary>The messages of one client, after its handshake.</summary>
/// <param name="channel">The connection.</param>
/// <param name="metrics">Counts the sent bytes.</param>
/// <param name="received">The budget of the parsers.</param>
internal sealed class MessageChannel(ClientChannel channel, RequestMetrics metrics, ByteBudget received)
{
    public ClientChannel Channel => channel;

    public ClientOutbox Outbox => channel.Outbox;

    public RequestMetrics Metrics => metrics;

    /// <summary>Its user is counted for the sent bytes; null for an anonymous client.</summary>
    public ClientLogin? Login { get; init; }

    /// <summary>Reads until one side closes the connection.</summary>
    /// <param name="parser">Collects the messages.</param>
    /// <param name="take">Takes a message. The next one is read when it has ended.</param>
    public async Task ReadAllAsync(MessageParser parser, Func<Message, ValueTask> take)
    {
        channel.HoldsScarceInput = () => parser.IsBlockingOthers;
        parser.CanWait = true;
        var open = new OpenMessage(parser, received);
        for (var hasEnded = false; !hasEnded && !parser.IsFaulty;)
        {
            var reading = parser.IsInMessage ? channel.ReadAsync(open) : channel.ReadAsync();
            var hasWaited = !reading.IsCompleted;
            var read = await reading.ConfigureAwait(false);
            var bytes = 0L;
            foreach (var segment in read.Buffer)
            {
                var rest = segment;
                while (!channel.IsClosed && parser.TryRead(ref rest, out var message))
                {
                    channel.EndRequest();
                    await take(message).ConfigureAwait(false);
                }
                if (parser.LacksMemory)
                {
                    bytes += segment.Length - rest.Length;
                    break;
                }
                bytes += segment.Length;
            }
            hasEnded = read.IsCompleted && bytes == read.Buffer.Length;
            channel.Input.AdvanceTo(read.Buffer.GetPosition(bytes));
            await channel.YieldAsync(bytes, hasWaited);
        }
    }

    /// <summary>Sends a message whose room the caller has checked. Any thread may call it.</summary>
    public void Send(ReadOnlySpan<byte> message)
    {
        metrics.Sent(Login?.Caller.Name ?? "", message.Length);
        Outbox.Add(message);
        Outbox.Flush();
    }

    /// <summary>Sends a message that cannot wait for room. See <see cref="ClientOutbox.Admit"/>.</summary>
    public void Push(ReadOnlySpan<byte> message)
    {
        if (Outbox.Admit(message.Length))
        {
            Send(message);
        }
    }
}

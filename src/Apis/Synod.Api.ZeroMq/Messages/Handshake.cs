using Synod.Engine.Requests;
using Synod.Hosting.Channels;
using Synod.Hosting.Serving;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Messages;

/// <summary>
/// The beginning of a connection: greetings, perhaps a password, then the types of both sockets. The server waits for
/// the client's mechanism and type, so that one address serves all of them.
/// </summary>
internal static class Handshake
{
    /// <summary>The status code for wrong credentials (ZeroMQ RFC 27).</summary>
    private const string AuthenticationFailed = "400";

    /// <summary>Does the handshake.</summary>
    /// <param name="channel">The connection.</param>
    /// <param name="parser">The parser that reads the rest of the connection.</param>
    /// <param name="login">Takes the name and the password.</param>
    /// <returns>Whether the client wants updates and not requests, and null or why it is refused.</returns>
    public static async Task<(bool WantsUpdates, string? Problem)> RunAsync(
        ClientChannel channel, MessageParser parser, ClientLogin login)
    {
        Send(Greeting.Create().AsSpan(..Greeting.VersionLength));
        var (isPlain, problem) = await ReadGreetingAsync(channel).ConfigureAwait(false);
        Send(Greeting.Create(isPlain, isServer: true).AsSpan(Greeting.VersionLength));
        if (problem is not null)
        {
            return (false, problem);
        }
        if (isPlain)
        {
            var failure =
                await ReadAsync(channel, parser, ProtocolCommands.CredentialsOf).ConfigureAwait(false)
                    is var (name, password)
                ? (await login.LogInConnectionAsync(name, password, channel.Ending).ConfigureAwait(false)).Failure
                : Failure.BadCredentials;
            // ZeroMQ does not connect again after ERROR, so a temporary failure only closes the connection.
            Send(failure switch
            {
                null => ProtocolCommands.Welcome(),
                Failure.BadCredentials => ProtocolCommands.Error(AuthenticationFailed),
                _ => [],
            });
            if (failure is not null)
            {
                return (false, $"its login has failed: {failure}");
            }
        }
        var socketType = await ReadAsync(channel, parser, ProtocolCommands.SocketTypeOf).ConfigureAwait(false);
        var ownType = socketType switch
        {
            "REQ" or "DEALER" => "ROUTER",
            "SUB" or "XSUB" => "XPUB",
            _ => null,
        };
        if (ownType is null)
        {
            problem = $"its socket has the type {socketType ?? "unknown"}; use REQ or DEALER for requests, and SUB for updates";
            Send(ProtocolCommands.Error(problem));
            return (false, problem);
        }
        Send(ProtocolCommands.Ready(ownType));
        return (ownType == "XPUB", null);

        void Send(ReadOnlySpan<byte> bytes)
        {
            channel.Outbox.Add(bytes);
            channel.Outbox.Flush();
        }
    }

    private static async Task<(bool IsPlain, string? Problem)> ReadGreetingAsync(ClientChannel channel)
    {
        var (first, rest) = (new byte[1], new byte[Greeting.Length - 1]);
        if (!await channel.TryReadAsync(first.Length, first).ConfigureAwait(false) || !Greeting.CanStartWith(first[0])
            || !await channel.TryReadAsync(rest.Length, rest).ConfigureAwait(false))
        {
            return (false, "it does not speak ZMTP 3, the protocol of ZeroMQ 4");
        }
        byte[] greeting = [.. first, .. rest];
        return (Greeting.IsPlain(greeting), Greeting.ProblemOf(greeting));
    }

    private static async Task<T?> ReadAsync<T>(ClientChannel channel, MessageParser parser, Func<Message, T> parse)
    {
        while (!parser.IsFaulty)
        {
            var read = await channel.ReadAsync().ConfigureAwait(false);
            var taken = 0L;
            foreach (var segment in read.Buffer)
            {
                var rest = segment;
                var isComplete = parser.TryRead(ref rest, out var message);
                taken += segment.Length - rest.Length;
                if (isComplete)
                {
                    // A hasty client sends requests before it has the answer. They stay in the pipe.
                    channel.Input.AdvanceTo(read.Buffer.GetPosition(taken));
                    return parse(message);
                }
            }
            channel.Input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                break;
            }
        }
        return default;
    }
}

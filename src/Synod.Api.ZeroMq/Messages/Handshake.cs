using System.Buffers;
using System.IO.Pipelines;
using Synod.Engine.Requests;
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
    /// <param name="transport">The connection.</param>
    /// <param name="parser">The parser that reads the rest of the connection.</param>
    /// <param name="login">Takes the name and the password.</param>
    /// <param name="cancelled">Ends the handshake.</param>
    /// <returns>Whether the client wants updates and not requests, and null or why it is refused.</returns>
    public static async Task<(bool WantsUpdates, string? Problem)> RunAsync(
        IDuplexPipe transport, MessageParser parser, ClientLogin login, CancellationToken cancelled)
    {
        await SendAsync(Greeting.Create()[..Greeting.VersionLength]).ConfigureAwait(false);
        var (isPlain, problem) = await ReadGreetingAsync(transport.Input, cancelled).ConfigureAwait(false);
        await SendAsync(Greeting.Create(isPlain, isServer: true)[Greeting.VersionLength..]).ConfigureAwait(false);
        if (problem is not null)
        {
            return (false, problem);
        }
        if (isPlain)
        {
            var failure =
                await ReadAsync(transport.Input, parser, ProtocolCommands.CredentialsOf, cancelled).ConfigureAwait(false)
                    is var (name, password)
                ? (await login.LogInConnectionAsync(name, password, cancelled).ConfigureAwait(false)).Failure
                : Failure.BadCredentials;
            // ZeroMQ does not connect again after ERROR, so a temporary failure only closes the connection.
            await SendAsync(failure switch
            {
                null => ProtocolCommands.Welcome(),
                Failure.BadCredentials => ProtocolCommands.Error(AuthenticationFailed),
                _ => [],
            }).ConfigureAwait(false);
            if (failure is not null)
            {
                return (false, $"its login has failed: {failure}");
            }
        }
        var socketType = await ReadAsync(transport.Input, parser, ProtocolCommands.SocketTypeOf, cancelled)
            .ConfigureAwait(false);
        var ownType = socketType switch
        {
            "REQ" or "DEALER" => "ROUTER",
            "SUB" or "XSUB" => "XPUB",
            _ => null,
        };
        if (ownType is null)
        {
            problem = $"its socket has the type {socketType ?? "unknown"}; use REQ or DEALER for requests, and SUB for updates";
            await SendAsync(ProtocolCommands.Error(problem)).ConfigureAwait(false);
            return (false, problem);
        }
        await SendAsync(ProtocolCommands.Ready(ownType)).ConfigureAwait(false);
        return (ownType == "XPUB", null);

        ValueTask<FlushResult> SendAsync(byte[] bytes) => transport.Output.WriteAsync(bytes, cancelled);
    }

    private static async Task<(bool IsPlain, string? Problem)> ReadGreetingAsync(
        PipeReader input, CancellationToken cancelled)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancelled).ConfigureAwait(false);
            var isForeign = !read.Buffer.IsEmpty && !Greeting.CanStartWith(read.Buffer.FirstSpan[0]);
            if (isForeign || (read.IsCompleted && read.Buffer.Length < Greeting.Length))
            {
                input.AdvanceTo(read.Buffer.End);
                return (false, "it does not speak ZMTP 3, the protocol of ZeroMQ 4");
            }
            if (read.Buffer.Length >= Greeting.Length)
            {
                var greeting = read.Buffer.Slice(0, Greeting.Length).ToArray();
                input.AdvanceTo(read.Buffer.GetPosition(Greeting.Length));
                return (Greeting.IsPlain(greeting), Greeting.ProblemOf(greeting));
            }
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    private static async Task<T?> ReadAsync<T>(
        PipeReader input, MessageParser parser, Func<Message, T> parse, CancellationToken cancelled)
    {
        while (!parser.IsFaulty)
        {
            var read = await input.ReadAsync(cancelled).ConfigureAwait(false);
            var taken = 0L;
            foreach (var segment in read.Buffer)
            {
                var rest = segment;
                var isComplete = parser.TryRead(ref rest, out var message);
                taken += segment.Length - rest.Length;
                if (isComplete)
                {
                    // A hasty client sends requests before it has the answer. They stay in the pipe.
                    input.AdvanceTo(read.Buffer.GetPosition(taken));
                    return parse(message);
                }
            }
            input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                break;
            }
        }
        return default;
    }
}

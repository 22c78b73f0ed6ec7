using System.Diagnostics;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Hosting.Channels;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Stores.Registers.Relay;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Serves one connection. Commands on single keys that arrive together run as a <see cref="CommandBatch"/>. All others
/// wait for the earlier ones. Answers are sent in the order of the commands.
/// </summary>
internal sealed class RedisConnection(
    ClientChannel channel, ClientSession session, CommandBatch batch, PublishBatch published, ByteBudget requests,
    RequestMetrics metrics, CommandClock clock, IMemberRelay relay)
{
    /// <summary>
    /// When more than this many bytes of answers are unsent, they are sent before the next answer is written. Otherwise
    /// a slow client could fill the memory.
    /// </summary>
    private const int UnsentBytesMax = 64 * 1024;

    /// <summary>The longest unfinished command before a login, so that strangers take little memory.</summary>
    private const int StrangerBytesMax = 16 * 1024;

    /// <summary>A slow pipeline gets its answers so often. Otherwise its client would send all of it again.</summary>
    private static readonly TimeSpan SendEvery = TimeSpan.FromSeconds(1);

    private readonly CommandDispatch _dispatch = new(session, batch, published);
    private readonly ClientInput _input = new(channel, requests);
    private readonly ReplyWriter _reply = new(channel.Outbox.Writer) { Refusals = metrics.Refusals };
    private volatile bool _isStopping;

    /// <summary>Whether a read is in progress while messages are sent, so that no other read may begin.</summary>
    private bool _isReading;
    private int _commands;
    private long _commandBytes;

    /// <summary>Whether the last input was short, and has waited for the registers only.</summary>
    private bool _wasShort;

    /// <summary>When the present input arrived, or answers to it were last sent.</summary>
    private long _silentSince;

    private bool IsSendDue => channel.Outbox.WrittenBytes > UnsentBytesMax
        || (channel.Outbox.WrittenBytes > 0 && clock.Time.GetElapsedTime(_silentSince) > SendEvery);

    private RespParser Parser => _input.Parser;

    private ReadOnlySpan<byte> Received => _input.Received.Span;

    /// <summary>Serves the connection until the client or the node closes it.</summary>
    public Task RunAsync() => channel.RunAsync(ServeAsync);

    /// <summary>Closes the connection after the running commands have ended.</summary>
    public void Stop()
    {
        _isStopping = true;
        channel.Input.CancelPendingRead();
    }

    private async Task ServeAsync()
    {
        channel.HoldsScarceInput = () => _input.HoldsScarceMemory;
        channel.Outbox.HeldBytes = () => batch.Held.Bytes;
        session.WriteMessagesAsync = WriteMessagesAsync;
        try
        {
            while (!session.IsClosing && !_isStopping)
            {
                var read = session.Subscriber.Listening == 0
                    ? await _input.ReadAsync().ConfigureAwait(false)
                    : await ReadAsSubscriberAsync().ConfigureAwait(false);
                var bytes = read.Buffer.Length;
                await channel.Threads.BeforeParsingAsync(Received.Length + bytes);
                _wasShort = false;
                var began = Stopwatch.GetTimestamp();
                if (_input.TryTake(read))
                {
                    await BeginExecutionAsync(began).ConfigureAwait(false);
                }
                else
                {
                    _reply.Error("TRYAGAIN clients send too many large commands; the command was not executed");
                    session.IsClosing = true;
                }
                CountCommands(began);
                CloseIfUnavailable();
                if (!await TrySendAsync().ConfigureAwait(false) || _input.HasEnded)
                {
                    return;
                }
                await channel.Threads.AfterParsingAsync(bytes, wasLight: _wasShort, hasWaited: _wasShort);
            }
        }
        finally
        {
            await channel.Threads.MoveToPoolAsync();
            _input.Release();
            batch.Held.ReleaseAll();
            session.Export?.Dispose();
            session.Transaction.Discard();
        }
    }

    /// <summary>Some libraries look for another node only when they connect. They still get their errors.</summary>
    private void CloseIfUnavailable()
    {
        session.IsClosing |= _reply.HasLackedQuorum && !relay.TakesClients;
        _reply.HasLackedQuorum = false;
    }

    /// <summary>Sends the messages for this client until its next bytes arrive.</summary>
    private async ValueTask<ReadResult> ReadAsSubscriberAsync()
    {
        var reading = _input.ReadAsync().AsTask();
        _isReading = true;
        try
        {
            do
            {
                await Task.WhenAny(reading, session.Subscriber.WhenWaiting()).ConfigureAwait(false);
                await WriteMessagesAsync().ConfigureAwait(false);
            }
            while (await TrySendAsync().ConfigureAwait(false) && !reading.IsCompleted);
        }
        finally
        {
            // The connection must not end during a read. The read is incomplete only if the client has gone.
            if (!reading.IsCompleted)
            {
                channel.Input.CancelPendingRead();
                session.IsClosing = true;
            }
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isReading = false;
        }
        return await reading.ConfigureAwait(false);
    }

    /// <summary>Writes the messages that wait now. Later ones stay, so that a flood cannot starve commands.</summary>
    private async ValueTask WriteMessagesAsync()
    {
        var subscriber = session.Subscriber;
        for (var left = subscriber.WaitingCount; left > 0 && subscriber.TryTake(out var delivery); left--)
        {
            await channel.Threads.MoveToPoolAsync();
            if (!await session.Login.MayReceiveAsync(delivery.Message.Channel).ConfigureAwait(false))
            {
                subscriber.Drop("its right to read a channel has ended, or cannot be checked");
                return;
            }
            delivery.WriteTo(_reply);
            if (channel.Outbox.WrittenBytes > UnsentBytesMax)
            {
                await TrySendAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Only the work before the first wait counts as time of this thread.</summary>
    private ValueTask BeginExecutionAsync(long began)
    {
        using var parsing = ConnectionThreads.BeginParsing(began);
        return ExecuteReceivedAsync();
    }

    /// <summary>Commands that arrive together are counted together, because they are also answered together.</summary>
    private void CountCommands(long began)
    {
        var (ofClient, ofServer) = _reply.TakeErrorCounts();
        var user = session.Login.User;
        metrics.Ended(user, RequestResult.Ok, began, _commands - ofClient - ofServer);
        metrics.Ended(user, RequestResult.ClientError, began, ofClient);
        metrics.Ended(user, RequestResult.ServerError, began, ofServer);
        metrics.Received(user, _commandBytes);
        (_commands, _commandBytes) = (0, 0);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask ExecuteReceivedAsync()
    {
        var hasAwaitedClock = false;
        _silentSince = clock.Time.GetTimestamp();
        while (!session.IsClosing)
        {
            if (session.Login.HasEarlyPassword)
            {
                await channel.Threads.MoveToPoolAsync();
                await session.Login.CheckEarlyPasswordAsync().ConfigureAwait(false);
            }
            var status = Parser.Read(Received);
            if (status == ParseStatus.Incomplete)
            {
                session.IsClosing = Received.Length > StrangerBytesMax && !session.Login.Rights.IsUser;
                if (!session.IsClosing && !batch.IsEmpty && _input.ExpectsRest)
                {
                    await channel.Threads.MoveToPoolAsync();
                    if (await _input.TryTakeRestAsync().ConfigureAwait(false))
                    {
                        continue;
                    }
                }
                break;
            }
            if (status == ParseStatus.Faulty)
            {
                await EndBatchAsync().ConfigureAwait(false);
                _commands++;
                _reply.Error("ERR " + Parser.Error);
                session.IsClosing = true;
                break;
            }
            var command = Parser.Count > 0 ? ParsedCommand() : default;
            if (Parser.Count > 0 && !hasAwaitedClock && clock.IsUnfitFor(command))
            {
                hasAwaitedClock = true; // Otherwise a long pipeline would get no answer for minutes.
                await channel.Threads.MoveToPoolAsync();
                await clock.WaitAsync().ConfigureAwait(false);
                command = ParsedCommand();
            }
            _input.Received.Consume(Parser.Consumed);
            if (Parser.Count > 0 && IsHttp(command.Arguments[0]))
            {
                session.IsClosing = true;
                break;
            }
            (_commands, _commandBytes) = (_commands + Math.Sign(Parser.Count), _commandBytes + Parser.Consumed);
            if (Parser.Count == 0
                || (!session.Login.MustCatchUp && RefusalOf(command) is null && _dispatch.TryAddToBatch(command)))
            {
                continue;
            }
            await EndBatchAsync().ConfigureAwait(false);
            await ExecuteAloneAsync(command).ConfigureAwait(false);
            if (IsSendDue)
            {
                await TrySendAsync().ConfigureAwait(false);
            }
        }
        await EndBatchAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Whether a line belongs to an HTTP request. A web page can make a browser send such a request to this port, with
    /// commands as its body, so nothing after this line may run.
    /// </summary>
    private static bool IsHttp(ReadOnlySpan<byte> name) =>
        Ascii.EqualsIgnoreCase(name, "post"u8) || Ascii.EqualsIgnoreCase(name, "host:"u8);

    private Command ParsedCommand() => Command.From(Parser, Received, session.Protocol, clock.Read());

    private string? RefusalOf(Command command) => CommandRights.RefusalOf(session.Login.Rights, command, session)
        ?? (clock.IsUnfitFor(command) ? KnownErrors.UncomparedClock : null)
        ?? (_reply.HasLackedQuorum && NeedsQuorum(command) ? FailureText.OfChange(RegisterFailure.NoQuorum) : null)
        ?? (session is { Protocol: 2, Subscriber.Listening: > 0 }
            ? ChannelCommands.RefusalWhileSubscribed(command.Arguments) : null)
        ?? (!session.IsSelectRefused || CommandRights.UsesNoData(command.Arguments) ? null
            : "ERR the last SELECT of this connection has failed; the command was not executed");

    /// <summary>
    /// After one command of an input has found no quorum, the others do not wait for it again. MULTI must still run,
    /// because the commands of its transaction can come with the next input.
    /// </summary>
    private static bool NeedsQuorum(Command command) => !CommandRights.UsesNoData(command.Arguments)
        && command.Arguments.Name is not ("multi" or "discard" or "unwatch" or "select");

    private async ValueTask ExecuteAloneAsync(Command command)
    {
        await channel.Threads.MoveToPoolAsync();
        var name = command.Arguments.Name;
        var problem = session.Login.MustCatchUp && !CommandRights.UsesNoData(command.Arguments)
            ? await session.Login.CatchUpAsync(clock.Time).ConfigureAwait(false)
            : null;
        if ((problem ?? RefusalOf(command)) is { } refusal)
        {
            session.Login.Refused(command.Arguments, refusal);
            session.Transaction.Refused(name, refusal);
            if (name == "exec")
            {
                session.Transaction.Discard();
            }
            _reply.Error(refusal);
        }
        else
        {
            session.HasMoreInput = !Received.IsEmpty;
            await _dispatch.ExecuteAsync(command, _reply).ConfigureAwait(false);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask EndBatchAsync()
    {
        if (!published.IsEmpty)
        {
            await published.EndAsync(_reply).ConfigureAwait(false);
        }
        if (batch.IsEmpty)
        {
            return;
        }
        while (batch.TryStart())
        {
            var ended = batch.WhenEnded(channel.Threads.IsInline);
            var hasWaited = !ended.IsCompleted;
            await ended.ConfigureAwait(false);
            _wasShort = hasWaited && batch.IsShort;
            if (!_wasShort)
            {
                await channel.Threads.MoveToPoolAsync();
            }
            var missingBytes = batch.TakeBackRefused();
            while (TryWriteReply())
            {
                await batch.YieldAfterWorkAsync().ConfigureAwait(false);
                if (channel.Outbox.WrittenBytes > UnsentBytesMax)
                {
                    await TrySendAsync().ConfigureAwait(false);
                }
            }
            if (!batch.IsEmpty && IsSendDue)
            {
                await TrySendAsync().ConfigureAwait(false);
            }
            if (missingBytes > 0)
            {
                await TrySendAsync().ConfigureAwait(false);
                await batch.Held.WaitForRoomAsync(missingBytes, channel.Ending).ConfigureAwait(false);
            }
        }
    }

    private bool TryWriteReply()
    {
        if (_reply.HasLackedQuorum)
        {
            batch.FailWaiting(RegisterFailure.NoQuorum);
        }
        return batch.TryWriteReply(_reply);
    }

    /// <summary>Sends the answers that were written. Waits while the client has not taken earlier ones.</summary>
    /// <returns>False if the client has closed the connection.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> TrySendAsync()
    {
        metrics.Sent(session.Login.User, channel.Outbox.WrittenBytes);
        var sending = channel.Outbox.SendWrittenAsync();
        if (!sending.IsCompleted)
        {
            await channel.Threads.MoveToPoolAsync();
            if (!_isReading && session.Login.Rights.IsUser)
            {
                await _input.ReadAheadAsync(sending).ConfigureAwait(false);
            }
        }
        await sending.ConfigureAwait(false);
        _silentSince = clock.Time.GetTimestamp();
        session.IsClosing |= channel.IsClosed; // The rest of a pipeline must not run for a client that is gone.
        return !channel.IsClosed;
    }
}

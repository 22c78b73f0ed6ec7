using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;
using Synod.Api.ZeroMq.Connections;
using Synod.Api.ZeroMq.Messages;
using Synod.Api.ZeroMq.Requests;
using Synod.Api.ZeroMq.Updates;
using Synod.Client.ZeroMq;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>All connections together stay within the budgets.</summary>
public sealed class OverloadTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private const int BudgetBytes = 200_000;
    private const int ValueBytes = 90_000;
    private const int TopicBytes = 4000;

    private readonly MessageBudget _budget = new(new(BudgetBytes));
    private readonly ByteBudget _subscribed = new(4 * TopicBytes);

    /// <summary>The long value is the second change of its revision, so a begun message must be repeated.</summary>
    [Theory]
    [InlineData(20, 1)]
    [InlineData(1, 20)]
    [Checklist("30")]
    public async Task Many_subscriptions_get_a_long_event_within_the_budget(int connections, int topics)
    {
        await using var client = server.Client();
        var wires = Enumerable.Range(0, connections).Select(_ => new Wire()).ToList();
        var serving = wires.ConvertAll(ServeUpdatesAsync);
        var key = new string('k', topics);
        foreach (var wire in wires)
        {
            for (var length = 1; length <= topics; length++)
            {
                await wire.Input.Writer.WriteAsync(Encode($"\u00010 {key[..length]}"));
                await wire.ReceiveAsync();
            }
        }
        await client.CallAsync("txn", ["put", key + "a", "a", "", "put", key + "b", new byte[ValueBytes], ""]);
        await client.PutAsync(key, "last");
        using (server.HoldApplied())
        {
            Assert.InRange(_budget.Bytes, ValueBytes, BudgetBytes + ValueBytes);
        }
        await Task.WhenAll(wires.Select(async wire =>
        {
            List<Message> messages = [];
            while (messages.Count < 2 * topics)
            {
                messages.Add(await wire.ReceiveAsync());
            }
            Assert.All(messages.GroupBy(message => Text(message, 0)), topic =>
            {
                Assert.Equal([(9, ValueBytes), (6, 4)], topic.Select(m => (m.Count, m[m.Count - 1].Length)));
                Assert.Equal(Text(topic.First(), 2), Text(topic.Last(), 1));
            });
            await wire.Input.Writer.CompleteAsync();
        }));
        await Task.WhenAll(serving).WaitAsync(RawClient.Patience);
        using (server.HoldApplied())
        {
            Assert.Equal(0, _budget.Bytes);
        }
    }

    [Fact]
    public async Task A_revision_behind_a_backlog_is_not_copied_again_in_each_turn()
    {
        await using var client = server.Client();
        var wire = new Wire();
        var serving = ServeUpdatesAsync(wire);
        await wire.AskAsync("\u00010 turn");
        await client.CallAsync("put", ["turn", new byte[ValueBytes]]);
        await client.CallAsync("txn", ["put", "turn1", new byte[ValueBytes], "", "put", "turn2", "", ""]);
        await client.PutAsync("other", "");
        var given = await EventsGivenAsync();
        await client.PutAsync("other", "");
        await client.PutAsync("other", "");
        Assert.Equal(given, await EventsGivenAsync());
        Assert.Equal((6, 9), ((await wire.ReceiveAsync()).Count, (await wire.ReceiveAsync()).Count));
        await wire.Input.Writer.CompleteAsync();
        await serving;
    }

    [Fact]
    public void Unread_ends_of_subscriptions_stay_within_the_budget()
    {
        var wire = new Wire();
        var connection = NewUpdates(wire);
        for (var i = 0; i < 1000; i++)
        {
            new Subscription(connection, new byte[TopicBytes], default, afterRevision: 1).EndUnknown();
        }
        Assert.InRange(_budget.Bytes, BudgetBytes, BudgetBytes + (2 * TopicBytes));
        wire.Output.Reader.Complete();
    }

    [Fact]
    public async Task Topics_of_all_connections_count_until_the_client_unsubscribes_or_leaves()
    {
        var (first, second, topic) = (new Wire(), new Wire(), "0 " + new string('t', TopicBytes));
        var serving = Task.WhenAll(ServeUpdatesAsync(first), ServeUpdatesAsync(second));
        Assert.Equal(3, (await first.AskAsync("\u0001" + topic)).Count);
        var refusal = await second.AskAsync("\u0001" + topic);
        Assert.Equal("the server has too many subscriptions", Text(refusal, refusal.Count - 1));
        await first.Input.Writer.WriteAsync(Encode("\0" + topic));
        Assert.True(SpinWait.SpinUntil(() => _subscribed.Bytes == 0, RawClient.Patience));
        Assert.Equal(3, (await second.AskAsync("\u0001" + topic)).Count);
        await first.Input.Writer.CompleteAsync();
        await second.Input.Writer.CompleteAsync();
        await serving;
        Assert.Equal(0, _subscribed.Bytes);
    }

    [Fact]
    [Checklist("30")]
    public void Bodies_that_follow_many_headers_stay_within_the_budget()
    {
        var request = Encode("put", new byte[ValueBytes]);
        var parsers = Enumerable.Range(0, 20).Select(_ => NewParser(_budget)).ToList();
        Assert.All(parsers, parser => Assert.Null(Parse(parser, request[..100])));
        Assert.All(parsers, parser => Assert.Null(Parse(parser, request[100..^1])));
        Assert.InRange(_budget.Bytes, ValueBytes, BudgetBytes + ValueBytes);
        var messages = parsers.ConvertAll(parser => Parse(parser, request[^1..])!);
        Assert.Equal(ValueBytes, messages[0][1].Length);
        Assert.Equal((true, "put", 0), (messages[^1].IsProblemTemporary, Text(messages[^1], 0), _budget.Bytes));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_spent_budget_refuses_long_answers_but_no_writes_or_short_reads()
    {
        var (wire, options) = (new Wire(), new ZeroMqApiOptions());
        var keys = new KeyCommands(new StoreCalls(server.Node, options.RequestBytesMax), options);
        var connection = new RequestConnection(
            new(keys.All, server.Node), options, new(long.MaxValue), _budget, wire.Output.Writer, new(),
            TimeProvider.System);
        var serving = connection.RunAsync(wire.Input.Reader, NewParser(), CancellationToken.None);
        _budget.Take(BudgetBytes);
        Assert.Equal("done", Text(await wire.AskAsync("put", "", 1, "long", new byte[ValueBytes]), 1));
        Assert.Equal("done", Text(await wire.AskAsync("get", "", 2, "ready"), 1));
        Assert.Equal("retry", Text(await wire.AskAsync("get", "", 3, "long"), 2));
        Assert.Equal("retry", Text(await wire.AskAsync("list", "", 4, "long"), 2));
        Assert.Equal("compacted", Text(await wire.AskAsync("list", "", 5, "long", "", 1, 1_000_000_000), 2));
        await wire.Input.Writer.WriteAsync(Encode("get", "", new byte[Outbox.SmallBytes + 1], "ready"));
        await Assert.ThrowsAsync<IOException>(() => serving.WaitAsync(RawClient.Patience));
    }

    [Theory]
    [InlineData(BudgetBytes, 10)]
    [InlineData(0, 120)]
    [Checklist("30")]
    public async Task A_stalled_request_ends_early_only_if_it_blocks_others(int bytesOfOthers, int seconds)
    {
        var (wire, time) = (new Wire(), new SkippingTime());
        using var parser = NewParser(_budget);
        Parse(parser, Encode(new byte[ValueBytes])[..^1]);
        _budget.Take(bytesOfOthers);
        var connection = new ClientConnection(wire.Input.Reader, parser, NewOutbox(wire, time), time);
        await Assert.ThrowsAsync<TimeoutException>(() => connection.RunAsync((_, _) => default, default));
        Assert.Equal(seconds, time.GetTimestamp());
    }

    [Theory]
    [InlineData(BudgetBytes, 10)]
    [InlineData(0, 30)]
    [Checklist("30")]
    public async Task An_unread_answer_ends_early_only_if_it_blocks_others(int bytesOfOthers, int seconds)
    {
        var time = new SkippingTime();
        var outbox = NewOutbox(new Wire(), time);
        _budget.Take(bytesOfOthers);
        outbox.Post(new byte[ValueBytes]);
        await Assert.ThrowsAsync<TimeoutException>(() => outbox.Sent);
        Assert.Equal(seconds, time.GetTimestamp());
    }

    [Theory]
    [InlineData("DEALER", null, "a refusal of the request")]
    [InlineData("SUB", "0 ", "a subscription is lost")]
    [InlineData("SUB", "malformed", "the refusal of a subscription")]
    public async Task A_client_that_is_closed_for_overload_is_logged_once(string type, string? topic, string reason)
    {
        var (wire, lines) = (new Wire(), new ConcurrentQueue<string>());
        var options = new ZeroMqApiOptions { UnsentBytesMax = 0, SubscribedBytesMax = 0 };
        await using var api = new ZeroMqApi(server.Node, options, new ErrorLog(lines, LogLevel.Information));
        await using var connection = new DefaultConnectionContext { Transport = wire };
        var message = topic is null
            ? Encode("get", "", new byte[Outbox.SmallBytes + 1], "ready")
            : Encode($"\u0001{topic}{new string('t', TopicBytes)}");
        var flood = Enumerable.Repeat(message, 100).SelectMany(bytes => bytes.ToArray());
        byte[] input = [.. Greeting.Create(), .. ProtocolCommands.Ready(type), .. flood];
        var consumed = wire.Input.Writer.WriteAsync(input).AsTask();
        var serving = api.ServeAsync(connection);
        await Task.WhenAny(consumed, serving).WaitAsync(RawClient.Patience);
        await wire.Output.Reader.CompleteAsync();
        await serving.WaitAsync(RawClient.Patience);
        Assert.Contains(reason, Assert.Single(lines), StringComparison.Ordinal);
    }

    /// <summary>Linux accepts more bytes only after a third of its queue has left, which can be megabytes.</summary>
    [Fact]
    public async Task The_system_queues_few_bytes_so_that_a_slow_reader_shows_its_progress()
    {
        const int Tcp = 6, NotSentLowWater = 25;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var wire = new Wire();
        await wire.Input.Writer.CompleteAsync();
        await using var api = new ZeroMqApi(server.Node, new(), new ErrorLog(new()));
        await using var connection = new DefaultConnectionContext { Transport = wire };
        connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        await api.ServeAsync(connection);
        if (OperatingSystem.IsLinux())
        {
            var bytes = new byte[sizeof(int)];
            socket.GetRawSocketOption(Tcp, NotSentLowWater, bytes);
            Assert.InRange(BitConverter.ToInt32(bytes), 1, 256 * 1024);
        }
    }

    private UpdateConnection NewUpdates(Wire wire) =>
        new(server.Node, new(), _budget, _subscribed, wire.Output.Writer, new(), TimeProvider.System);

    private Task ServeUpdatesAsync(Wire wire) => NewUpdates(wire)
        .RunAsync(wire.Input.Reader, NewParser(), CancellationToken.None).WaitAsync(RawClient.Patience);

    private Task<long> EventsGivenAsync()
    {
        var given = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Node.Submit(new HubCall((hub, _) => given.SetResult(hub.EventsGiven)));
        return given.Task;
    }

    private Outbox NewOutbox(Wire wire, TimeProvider time) =>
        new(wire.Output.Writer, BudgetBytes, _budget, TimeSpan.FromSeconds(30)) { RoomAgain = () => { }, Time = time };

    private static MessageParser NewParser(MessageBudget? budget = null) => new(int.MaxValue, int.MaxValue, budget);

    private static Message? Parse(MessageParser parser, ReadOnlyMemory<byte> bytes) =>
        parser.TryRead(ref bytes, out var message) ? message : null;

    private static string Text(Message message, int index) => new Frame(message[index]).ToString();

    private static ReadOnlyMemory<byte> Encode(params Frame[] frames)
    {
        var writer = new MessageWriter();
        Array.ForEach(frames, frame => writer.Frame(frame.Bytes.Span));
        return writer.End().ToArray();
    }

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    /// <summary>A connection without the buffers of the operating system.</summary>
    private sealed class Wire : IDuplexPipe
    {
        public Pipe Input { get; } = new();

        public Pipe Output { get; } = new();

        PipeReader IDuplexPipe.Input => Input.Reader;

        PipeWriter IDuplexPipe.Output => Output.Writer;

        public async Task<Message> AskAsync(params Frame[] frames)
        {
            await Input.Writer.WriteAsync(Encode(frames));
            return await ReceiveAsync();
        }

        public async Task<Message> ReceiveAsync()
        {
            using var parser = NewParser();
            while (true)
            {
                var buffer = (await Output.Reader.ReadAsync().AsTask().WaitAsync(RawClient.Patience)).Buffer;
                var rest = buffer.First;
                var isComplete = parser.TryRead(ref rest, out var message);
                Output.Reader.AdvanceTo(buffer.GetPosition(buffer.First.Length - rest.Length));
                if (isComplete)
                {
                    return message;
                }
            }
        }
    }

    /// <summary>A clock in seconds that skips each wait.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _seconds;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Interlocked.Read(ref _seconds);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Add(ref _seconds, (long)dueTime.TotalSeconds);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}

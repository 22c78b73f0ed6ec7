using System.Collections.Concurrent;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.ZeroMq.Connections;
using Synod.Api.ZeroMq.Messages;
using Synod.Api.ZeroMq.Requests;
using Synod.Api.ZeroMq.Updates;
using Synod.Client.ZeroMq;
using Synod.Hosting.Channels;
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
                await ReceiveAsync(wire);
            }
        }
        await client.CallAsync("txn", ["put", key + "a", "a", "", "put", key + "b", new byte[ValueBytes], ""]);
        await client.PutAsync(key, "last");
        // The answer to a write can come before its update.
        Assert.True(SpinWait.SpinUntil(() => _budget.Bytes >= ValueBytes, RawClient.Patience));
        using (server.HoldApplied())
        {
            Assert.InRange(_budget.Bytes, ValueBytes, BudgetBytes + ValueBytes);
        }
        await Task.WhenAll(wires.Select(async wire =>
        {
            List<Message> messages = [];
            while (messages.Count < 2 * topics)
            {
                messages.Add(await ReceiveAsync(wire));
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
        await AskAsync(wire, "\u00010 turn");
        await client.CallAsync("put", ["turn", new byte[ValueBytes]]);
        await client.CallAsync("txn", ["put", "turn1", new byte[ValueBytes], "", "put", "turn2", "", ""]);
        await client.PutAsync("other", "");
        // The one copy of the revision can come in any turn. A copy in each turn would raise every count.
        List<long> given = [await EventsGivenAsync()];
        for (var round = 0; round < 3; round++)
        {
            await client.PutAsync("other", "");
            await client.PutAsync("other", "");
            given.Add(await EventsGivenAsync());
        }
        Assert.InRange(given.Distinct().Count(), 1, 2);
        Assert.Equal((6, 9), ((await ReceiveAsync(wire)).Count, (await ReceiveAsync(wire)).Count));
        await wire.Input.Writer.CompleteAsync();
        await serving;
    }

    [Fact]
    public void Unread_ends_of_subscriptions_close_the_connection_at_twice_the_budget()
    {
        var connection = NewUpdates(new Wire());
        for (var i = 0; i < 1000; i++)
        {
            Assert.InRange(_budget.Bytes, 0, 2 * (BudgetBytes + TopicBytes));
            new Subscription(connection, new byte[TopicBytes], default, afterRevision: 1).EndUnknown();
        }
        Assert.True(connection.Client.Channel.IsClosed);
    }

    [Fact]
    public async Task Topics_of_all_connections_count_until_the_client_unsubscribes_or_leaves()
    {
        var (first, second, topic) = (new Wire(), new Wire(), "0 " + new string('t', TopicBytes));
        var serving = Task.WhenAll(ServeUpdatesAsync(first), ServeUpdatesAsync(second));
        Assert.Equal(3, (await AskAsync(first, "\u0001" + topic)).Count);
        var refusal = await AskAsync(second, "\u0001" + topic);
        Assert.Equal("the server has too many subscriptions", Text(refusal, refusal.Count - 1));
        await first.Input.Writer.WriteAsync(Encode("\0" + topic));
        Assert.True(SpinWait.SpinUntil(() => _subscribed.Bytes == 0, RawClient.Patience));
        Assert.Equal(3, (await AskAsync(second, "\u0001" + topic)).Count);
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Checklist("30")]
    public async Task A_long_message_without_memory_is_refused_only_if_it_cannot_wait_on_the_disk(bool hasDisk)
    {
        var disk = new SpillFile(Path.GetTempPath(), NullLogger.Instance);
        var budget = new MessageBudget(new(BudgetBytes)) { Spill = hasDisk ? disk : null };
        budget.Take(BudgetBytes + 1);
        var wire = new Wire();
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        List<Message> messages = [];
        var reading = new MessageChannel(NewClient(wire).Channel, new(), budget).ReadAllAsync(
            NewParser(budget),
            message =>
            {
                messages.Add(message);
                return default;
            });
        await wire.Input.Writer.WriteAsync(Encode("put", value)[..^1]);
        await wire.Input.Writer.WriteAsync((byte[])[value[^1], .. Encode("ping").Span]);
        await wire.Input.Writer.CompleteAsync();
        Assert.True(SpinWait.SpinUntil(() => disk.Bytes > 0 || reading.IsCompleted, RawClient.Patience));
        budget.Return(1);

        await reading.WaitAsync(RawClient.Patience);
        Assert.Equal(["put", "ping"], messages.Select(static message => Text(message, 0)));
        Assert.Equal(!hasDisk, messages[0].IsProblemTemporary);
        Assert.Equal(hasDisk, messages[0].Count == 2 && messages[0][1].Span.SequenceEqual(value));
        Assert.Equal((BudgetBytes, 0), (budget.Bytes, disk.Bytes));
    }

    /// <summary>Otherwise they would keep all long requests out for as long as they stay connected.</summary>
    [Fact]
    public void Short_requests_that_stall_and_fill_the_budget_fall_under_the_rule_for_slow_clients()
    {
        var request = Encode("put", new byte[TopicBytes]);
        var parsers = Enumerable.Range(0, 1 + (BudgetBytes / TopicBytes)).Select(_ => NewParser(_budget)).ToList();
        Assert.All(parsers, parser => Assert.Null(Parse(parser, request[..^1])));
        Assert.True(Parse(NewParser(_budget), Encode("put", new byte[ValueBytes]))!.IsProblemTemporary);
        Assert.All(parsers, static parser => Assert.True(parser.IsBlockingOthers));
        Assert.False(NewParser(_budget).IsBlockingOthers);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_spent_budget_refuses_long_answers_but_no_writes_or_short_reads()
    {
        var (wire, options) = (new Wire(), new ZeroMqApiOptions());
        var keys = new KeyCommands(new StoreCalls(server.Node, options.RequestBytesMax), options);
        var client = NewClient(wire);
        var connection = new RequestConnection(client, new(keys.All, server.Node), options, new(long.MaxValue));
        var serving = client.Channel.RunAsync(() => connection.RunAsync(NewParser()));
        _budget.Take(BudgetBytes + 1);
        Assert.Equal("done", Text(await AskAsync(wire, "put", "", 1, "long", new byte[ValueBytes]), 1));
        Assert.Equal("done", Text(await AskAsync(wire, "get", "", 2, "ready"), 1));
        Assert.Equal("retry", Text(await AskAsync(wire, "get", "", 3, "long"), 2));
        Assert.Equal("retry", Text(await AskAsync(wire, "list", "", 4, "long"), 2));
        Assert.Equal("compacted", Text(await AskAsync(wire, "list", "", 5, "long", "", 1, 1_000_000_000), 2));
        await wire.Input.Writer.CompleteAsync();
        await serving.WaitAsync(RawClient.Patience);
    }

    /// <summary>The answers wait, because the node reads no further request of a client with an unread one.</summary>
    [Fact]
    public Task A_client_with_too_many_unread_answers_is_logged_once() => AssertOneDisconnectAsync(async wire =>
    {
        using (server.HoldApplied())
        {
            var request = Encode("get", "", new byte[ClientOutbox.OwnBytes + 1], "ready");
            await FloodAsync(wire, "DEALER", request).WaitAsync(RawClient.Patience);
        }
    });

    [Theory]
    [InlineData("0 ")]
    [InlineData("malformed")]
    public Task A_subscriber_with_too_many_unread_refusals_is_logged_once(string topic) =>
        AssertOneDisconnectAsync(wire =>
        {
            _ = FloodAsync(wire, "SUB", Encode($"\u0001{topic}{new string('t', TopicBytes)}"));
            return Task.CompletedTask;
        });

    /// <summary>Ends when the node has read all messages.</summary>
    private static Task<FlushResult> FloodAsync(Wire wire, string type, ReadOnlyMemory<byte> message)
    {
        var flood = Enumerable.Repeat(message, 100).SelectMany(bytes => bytes.ToArray());
        byte[] input = [.. Greeting.Create(), .. ProtocolCommands.Ready(type), .. flood];
        return wire.Input.Writer.WriteAsync(input).AsTask();
    }

    private async Task AssertOneDisconnectAsync(Func<Wire, Task> flood)
    {
        var (wire, lines) = (new Wire(), new ConcurrentQueue<string>());
        var options = new ZeroMqApiOptions { UnsentBytesMax = 0, SubscribedBytesMax = 0 };
        await using var api = new ZeroMqApi(server.Node, options, new ErrorLog(lines, LogLevel.Information));
        await Task.WhenAll(flood(wire), api.ServeAsync(wire.Connection)).WaitAsync(RawClient.Patience);
        await ManualTimers.UntilAsync(() => !lines.IsEmpty);
        Assert.Contains("no memory for its unread answers", Assert.Single(lines), StringComparison.Ordinal);
    }

    private MessageChannel NewClient(Wire wire) => new(
        new(wire.Connection, _budget, new("ZeroMQ", NullLogger.Instance), TimeProvider.System), new(),
        received: new(long.MaxValue));

    private UpdateConnection NewUpdates(Wire wire) =>
        new(NewClient(wire), server.Node, new(), _subscribed, TimeProvider.System);

    private Task ServeUpdatesAsync(Wire wire)
    {
        var updates = NewUpdates(wire);
        return updates.Client.Channel.RunAsync(() => updates.RunAsync(NewParser())).WaitAsync(RawClient.Patience);
    }

    private Task<long> EventsGivenAsync()
    {
        var given = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Node.Submit(new HubCall((hub, _) => given.SetResult(hub.EventsGiven)));
        return given.Task;
    }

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

    private static async Task<Message> AskAsync(Wire wire, params Frame[] frames)
    {
        await wire.Input.Writer.WriteAsync(Encode(frames));
        return await ReceiveAsync(wire);
    }

    private static async Task<Message> ReceiveAsync(Wire wire)
    {
        using var parser = NewParser();
        while (true)
        {
            var buffer = (await wire.Output.Reader.ReadAsync().AsTask().WaitAsync(RawClient.Patience)).Buffer;
            var rest = buffer.First;
            var isComplete = parser.TryRead(ref rest, out var message);
            wire.Output.Reader.AdvanceTo(buffer.GetPosition(buffer.First.Length - rest.Length));
            if (isComplete)
            {
                return message;
            }
        }
    }
}

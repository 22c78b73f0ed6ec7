using System.Buffers;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Registers;
using Synod.Api.Redis.Tests.Servers;
using Synod.Api.Redis.Transactions;
using Synod.Hosting.Limits;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>The changes that one client starts together have one budget of work.</summary>
public sealed class WorkShareTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    /// <summary>A change passes its limit by the price of its last piece of work.</summary>
    private const int StepsMax = WorkBudget.StepsMax / 10 * 11;

    private static readonly string LongName = new('a', 16_000);

    /// <summary>With <see cref="LongName"/>, it takes 2,000,000 steps.</summary>
    private static readonly string SlowScan = $"SSCAN # 0 MATCH *{new string('?', 125)}b";

    /// <summary>It has the same content as each key of a test, and counts the work of their changes.</summary>
    private readonly Edit _twin = new();

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pipeline_with_slow_patterns_runs_in_pieces(bool isOrdered)
    {
        var (answers, steps) = RunPipeline(
            isOrdered, ["SADD", "#", LongName], ForKeys("k", 8, SlowScan, "SADD # x", "SREM # x"));
        Assert.Equal(string.Concat(Enumerable.Repeat("*2 $1 0 *0 :1 :1 ", 8)), answers);
        Assert.InRange(steps.Max(), 2_000_000, StepsMax);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pipeline_on_large_collections_runs_in_pieces(bool isOrdered)
    {
        var (answers, steps) = RunPipeline(
            isOrdered, ["RPUSH", "#", .. Enumerable.Repeat("", 60_000)], ForKeys("k", 96, "RPUSH # x y"));
        Assert.Equal(string.Concat(Enumerable.Repeat(":60002 ", 96)), answers);
        Assert.InRange(steps.Max(), 300_000, StepsMax);
        Assert.InRange(steps.Count, 2, 6);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pipeline_of_cheap_commands_starts_once(bool isOrdered)
    {
        var (answers, steps) = RunPipeline(isOrdered, ["HSET", "#", "a", "1"], ForKeys("k", 256, "HINCRBY # a 1"));
        Assert.Equal(string.Concat(Enumerable.Repeat(":2 ", 256)), answers);
        Assert.Single(steps);
    }

    [Fact]
    public void Light_commands_leave_the_whole_budget_to_a_slow_one() => Assert.Single(RunPipeline(
        true, ["SADD", "#", LongName], [.. ForKeys("slow", 1, SlowScan), .. ForKeys("k", 20, "SET # v")]).Steps);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(8)]
    [InlineData(2)]
    public void The_parts_of_a_transaction_have_one_budget_together(int slowKeys)
    {
        using var client = new RespClient(server.Port);
        var (prefix, most) = ($"multi{slowKeys}:", 0L);
        _twin.Run("SADD", "k", LongName);
        ForKeys(prefix, slowKeys, $"SADD # {LongName}").ForEach(line => client.Ask(line));
        server.Registers.FailureOf = request =>
        {
            most = Math.Max(most, StepsOf(request));
            return null;
        };
        var answer = Execute(
            client, [.. ForKeys(prefix + "cheap", 8, "SADD # x"), .. ForKeys(prefix, slowKeys, "SADD # x", SlowScan)]);
        server.Registers.FailureOf = static _ => null;
        Assert.InRange(most, 1, StepsMax);
        Assert.EndsWith("1, [\"0\", []]]", answer, StringComparison.Ordinal);
        Assert.Equal("1", client.Ask($"SISMEMBER {prefix}0 x"));
        Assert.Equal("1", client.Ask($"SCARD {prefix}cheap0"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_transaction_can_have_the_most_commands_on_different_collections()
    {
        using var client = new RespClient(server.Port);
        Assert.Equal(
            $"[{string.Join(", ", Enumerable.Repeat(1, 16_384))}]",
            Execute(client, ForKeys("many", 16_384, "HSET # a 1")));
    }

    /// <summary>With one budget for all of them, the transaction would fail.</summary>
    [Fact]
    public void A_part_of_a_transaction_can_rewrite_its_hash_with_the_smallest_share()
    {
        _twin.Run(["HSET", "k", .. Enumerable.Range(0, 20_000).SelectMany(static i => (string[])[$"f{i}", "v"])]);
        var part = PartChange.Encode(2, 0, null, [Edit.CommandOf("HSET", "k", "new", "1")]);
        Assert.Equal("*1\r\n$4\r\n:1", _twin.Run(new Command(new WorkShare(16_384).Limit(part).ToArray())));
        Assert.InRange(_twin.Steps, WorkBudget.StepsMax / 200, StepsMax);
    }

    /// <summary>One budget could create only 200 of these values.</summary>
    [Fact]
    public void A_part_of_a_transaction_can_create_the_longest_value_with_the_smallest_share()
    {
        var part = PartChange.Encode(2, 0, null, [Edit.CommandOf("SETRANGE", "k", "1000000", "x")]);
        Assert.EndsWith(":1000001", _twin.Run(new Command(new WorkShare(16_384).Limit(part).ToArray())));
    }

    /// <summary>The registers refuse to hold all values, so such parts run one at a time.</summary>
    [Fact]
    public void A_transaction_on_too_many_bytes_can_have_parts_that_exceed_their_share()
    {
        using var client = new RespClient(server.Port);
        ForKeys("heavy", 3, $"SADD # {LongName}").ForEach(line => client.Ask(line));
        var alone = new List<int>();
        server.Registers.FailureOf = request =>
        {
            alone.AddRange(request is ChangesRequest parts
                ? [parts.Changes.Count(change => parts.IsHeavy(change.Span))] : []);
            return request is ComputeRequest ? RegisterFailure.TooLarge : null;
        };
        var answer = Execute(client, [.. ForKeys("light", 20, "SADD # x"), .. ForKeys("heavy", 3, SlowScan)]);
        server.Registers.FailureOf = static _ => null;
        Assert.EndsWith("[\"0\", []]]", answer, StringComparison.Ordinal);
        Assert.Equal([0, 3], alone);
    }

    /// <summary>The registers hand back all changes of a start but two.</summary>
    [Theory]
    [InlineData("INCR #", ":1 ")]
    [InlineData("APPEND # x", ":1 ")]
    [InlineData("INCR #|INCR #", ":1 :2 ")]
    public void An_unordered_pipeline_submits_again_what_its_window_has_no_room_for(string lines, string answers)
    {
        var registers = new MemoryRegisters(new RedisChanges(), TimeProvider.System) { ChangesPerWindow = 2 };
        var batch = BatchOf(
            registers, false, ForKeys("k", 9, lines.Split('|')).Select(line => Edit.CommandOf(line.Split(' '))));
        var (output, starts) = (new ArrayBufferWriter<byte>(), 0);
        for (; batch.TryStart(); starts++)
        {
            Assert.True(batch.WhenEnded().AsTask().IsCompleted);
            while (batch.TryWriteReply(new ReplyWriter(output)))
            {
                // The registers in memory have ended all requests.
            }
        }
        Assert.Equal(5, starts);
        Assert.Equal(
            string.Concat(Enumerable.Repeat(answers, 9)),
            Encoding.ASCII.GetString(output.WrittenSpan).Replace("\r\n", " "));
    }

    [Theory]
    [InlineData("SETRANGE k 70000 x", 70_000)]
    [InlineData("SETBIT k 80000 1", 10_000)]
    [InlineData("BITFIELD k GET u8 999999 SET u8 #9999 1", 10_000)]
    [InlineData("SETRANGE k 99999999999 x", RespLimits.ArgumentBytesMax)]
    [InlineData("SETRANGE k", 0)]
    [InlineData("SET k 70000", 0)]
    public void The_registers_learn_which_short_commands_create_long_values(string line, int length)
    {
        var command = Edit.CommandOf(line.Split(' '));
        Assert.Equal(length, RedisChanges.LengthCreatedBy(command.Bytes));
        Assert.Equal(length, RedisChanges.LengthCreatedBy(
            PartChange.Encode(2, 0, null, [command, Edit.CommandOf("GET", "k")]).Span));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_channel_fails_its_publisher_and_no_subscriber(bool isInScript)
    {
        using RespClient crowd = new(server.Port), reader = new(server.Port), publisher = new(server.Port);
        ForKeys("crowd", 500, "PSUBSCRIBE #.*").ForEach(line => crowd.Ask(line));
        reader.Ask("PSUBSCRIBE *:events");
        var channel = new string(':', 16_000);
        var answer = isInScript
            ? publisher.Ask("EVAL", "redis.call('publish', ARGV[1], 'lost')", "0", channel)
            : publisher.Ask("PUBLISH", channel, "lost");
        Assert.Matches(isInScript ? "^-PARTIAL .*shorter" : "^-ERR .*shorter", answer);

        // A long channel that is quick to compare still works.
        Assert.NotEqual("0", publisher.Ask("PUBLISH", LongName + ":events", "news"));
        Assert.EndsWith("\"news\"]", reader.Read(), StringComparison.Ordinal);
    }

    /// <summary>MSET and its kin cannot be repeated in smaller groups, so they must be light.</summary>
    [Fact]
    public void A_light_command_does_no_work_on_a_large_value()
    {
        var list = new Edit();
        _ = (_twin.Run("SET", "k", LongName), list.Run("RPUSH", "k", LongName));
        Assert.All(CommandTable.All.Where(static spec => spec.ForEachKey is not null), static spec =>
            Assert.True(CommandTable.FindChange(spec.ForEachKey)!.IsLight));
        var changes =
            from spec in CommandTable.All
            from count in Enumerable.Range(2, 3)
            where spec.IsLight && spec.IsOnOneKey(count)
            select Edit.CommandOf([spec.Name, "k", .. Enumerable.Repeat("1", count - 2)]).Bytes;
        Assert.Equal([0], changes.Select(change => _twin.StepsOf(change) + list.StepsOf(change)).Distinct());
    }

    [Fact]
    public void A_connection_leaves_its_thread_after_a_slow_read()
    {
        var registers = new MemoryRegisters(new RedisChanges(), TimeProvider.System);
        string[] lines = [$"SADD # {LongName}", "SCARD #", "SCARD other", SlowScan, "SCARD other"];
        var batch = BatchOf(registers, true, ForKeys("k", 1, lines).Select(line => Edit.CommandOf(line.Split(' '))));
        var (context, before, yields) = (new Turns(), SynchronizationContext.Current, new List<int>());
        SynchronizationContext.SetSynchronizationContext(context);
        while (batch.TryStart())
        {
            while (batch.TryWriteReply(new ReplyWriter(new ArrayBufferWriter<byte>())))
            {
                _ = batch.YieldAfterWorkAsync().AsTask();
                yields.Add(context.Count);
            }
        }
        SynchronizationContext.SetSynchronizationContext(before);
        Assert.Equal([0, 0, 0, 1, 1], yields);
    }

    internal static List<string> ForKeys(string prefix, int count, params string[] lines) =>
        [.. Enumerable.Range(0, count).SelectMany(i => lines.Select(line => line.Replace("#", $"{prefix}{i}")))];

    internal static string Execute(RespClient client, List<string> lines)
    {
        client.Ask("MULTI");
        foreach (var chunk in lines.Chunk(1000))
        {
            client.Send([.. chunk.SelectMany(static line => RespClient.Encode(line.Split(' ')))]);
            Assert.All(chunk, _ => Assert.Equal("+QUEUED", client.Read()));
        }
        return client.Ask("EXEC");
    }

    private static CommandBatch BatchOf(MemoryRegisters registers, bool isOrdered, IEnumerable<Command> commands)
    {
        var batch = new CommandBatch(registers, new ByteBudget(64 << 20), isOrdered);
        foreach (var command in commands)
        {
            var (key, spec) = (command.Memory(1), CommandTable.Find(command.Arguments[0])!);
            IKeyCall call = spec.IsRead
                ? new KeyRead(batch, key, command, spec) : new KeyChange(batch, key, command, spec);
            batch.Add((IPendingReply)call);
            batch.Add(call);
        }
        return batch;
    }

    /// <returns>The answers, and the work of the changes of each start.</returns>
    private (string Answers, List<long> Steps) RunPipeline(bool isOrdered, string[] setup, List<string> lines)
    {
        var registers = new MemoryRegisters(new RedisChanges(), TimeProvider.System);
        var (commands, creator) = (lines.ConvertAll(line => Edit.CommandOf(line.Split(' '))), Edit.CommandOf(setup));
        _twin.Run(creator);
        foreach (var key in commands.Select(static command => command.Memory(1)).Distinct(KeyComparer.Instance))
        {
            registers.Submit(new KeyChange(BatchOf(registers, true, []), key, creator, CommandTable.Find("set"u8)!));
        }
        var (batch, steps) = (BatchOf(registers, isOrdered, commands), new List<long> { 0 });
        registers.FailureOf = request =>
        {
            steps[^1] += StepsOf(request);
            return null;
        };
        var output = new ArrayBufferWriter<byte>();
        for (; batch.TryStart(); steps.Add(0))
        {
            while (batch.TryWriteReply(new ReplyWriter(output)))
            {
                // The registers in memory have ended all requests.
            }
        }
        return (Encoding.ASCII.GetString(output.WrittenSpan).Replace("\r\n", " "), steps[..^1]);
    }

    private long StepsOf(RegisterRequest request) => request switch
    {
        ChangeRequest change => _twin.StepsOf(change.Change),
        ChangesRequest changes => changes.Changes.Sum(_twin.StepsOf),
        _ => 0,
    };

    private sealed class Turns : SynchronizationContext
    {
        public int Count { get; private set; }

        public override void Post(SendOrPostCallback d, object? state) => Count++;
    }
}

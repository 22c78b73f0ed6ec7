using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Tests.Servers;
using Synod.Api.Redis.Transactions;
using static Synod.Api.Redis.Tests.Changes.WorkShareTests;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>What the releases ran without a limit runs on a thread of its own above one budget.</summary>
public sealed class LongCallTests : IClassFixture<RedisUnderTest>
{
    /// <summary>It takes 6,000,000 steps in little time.</summary>
    private const string Comparisons = "local a,b=('x'):rep(4e4),('x'):rep(4e4)for\ti=1,29e3\tdo\tassert(a==b)end";

    private readonly RedisUnderTest _server;
    private int _longCalls;

    public LongCallTests(RedisUnderTest server)
    {
        _server = server;
        server.Registers.FailureOf = request =>
        {
            _longCalls += request is LongCall ? 1 : 0;
            return null;
        };
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Many_large_sets_can_be_combined()
    {
        using var client = new RespClient(_server.Port);
        var keys = ForKeys("day", 30, "#");
        client.Ask(["SADD", "all", .. Enumerable.Range(0, 9000).Select(static i => $"{i:D100}")]);
        keys.ForEach(key => client.Ask("COPY", "all", key));
        Assert.Equal("9000", client.Ask(["SINTERSTORE", "all", .. keys]));
        Assert.Equal("9000", client.Ask(["SINTERCARD", "30", .. keys]));
        Assert.Equal(2, _longCalls);
    }

    /// <summary>A whole union can have eight million members, which would take some hundred megabytes.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_union_ends_as_soon_as_it_cannot_be_stored()
    {
        using var client = new RespClient(_server.Port);
        var keys = ForKeys("week", 30, "#");
        keys[..2].ForEach(key => client.Ask(["SADD", key, .. Enumerable.Range(0, 50_000).Select(i => $"{key}{i:D6}")]));
        keys[2..].ForEach(key => client.Ask("COPY", keys[0], key));
        Assert.Contains("list of Synod can have", client.Ask(["SUNIONSTORE", "u", .. keys]), StringComparison.Ordinal);
        Assert.Equal(0, _longCalls);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("APPEND large b", "1000002")]
    [InlineData("STRLEN other", "1000001")]
    public void A_transaction_can_exceed_one_budget_and_runs_once(string first, string length)
    {
        using var client = new RespClient(_server.Port);
        _ = (client.Ask("DEL large"), client.Ask("SETRANGE large 1000000 a"), client.Ask("WATCH large"));
        Assert.Matches(@", \d]$", Execute(client, [first, .. Enumerable.Repeat("BITCOUNT large", 400)]));
        Assert.Equal((length, 1), (client.Ask("STRLEN large"), _longCalls));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Each_script_of_a_transaction_has_the_limit_of_a_script()
    {
        using var client = new RespClient(_server.Port);
        var script = Comparisons.Replace(' ', '\t');
        Assert.Equal("[nil, nil, 1]", Execute(client, [$"EVAL {script} 0", $"EVAL {script} 0", "INCR scripted"]));
        Assert.Contains(
            WorkBudget.Exceeded, Execute(client, ["INCR scripted", $"EVAL {script};{script} 0"]),
            StringComparison.Ordinal);
        Assert.Equal(("\"1\"", 2), (client.Ask("GET scripted"), _longCalls));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_script_alone_gets_no_more_work_unless_its_node_allows_it()
    {
        using var client = new RespClient(_server.Port);
        Assert.Contains(
            WorkBudget.Exceeded, client.Ask("EVAL", $"{Comparisons} {Comparisons}", "2", "a", "b"),
            StringComparison.Ordinal);
        Assert.Equal(0, _longCalls);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_can_allow_its_scripts_more_work()
    {
        var server = new RedisUnderTest { Options = new() { ScriptStepsMax = 15_000_000 } };
        await server.InitializeAsync();
        using (var client = new RespClient(server.Port))
        {
            Assert.Equal("nil", client.Ask("EVAL", $"{Comparisons} {Comparisons}", "1", "a"));
            Assert.Contains(
                "stopped at 15000000 steps", client.Ask("EVAL", $"for i = 1, 3 do {Comparisons} end", "1", "a"),
                StringComparison.Ordinal);
        }
        await server.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_aborted_attempt_that_has_used_up_its_budget_is_not_computed_again()
    {
        var list = new RegisterList();
        list.Add("k"u8.ToArray());
        var script = $"while redis.call('exists', KEYS[1]) == 0 do {Comparisons} end";
        var call = new ComputeCall(list, 0, Edit.CommandOf("run", script, "1", "k", ""), isReadOnly: false);
        Assert.Null(call.Compute([default]));
        Assert.Null(call.Compute([new(new byte[] { (byte)ValueKind.String }, 1, 2, null)]));
        call.Done();
        Assert.True(WorkBudget.IsExceeded((await call.Ended).Span));
    }

    /// <summary>Each of these scripts does not compile, which has a high price.</summary>
    [Fact]
    public void A_long_transaction_has_a_limit_too()
    {
        using var client = new RespClient(_server.Port);
        Assert.EndsWith(
            $"stopped at {WorkBudget.LongStepsMax} steps of work; nothing was changed",
            Execute(client, ["INCR never", .. Enumerable.Repeat($"EVAL {new string(')', 5000)} 0", 61)]),
            StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("GET never"));
    }

    [Fact]
    public void A_transaction_ends_before_its_new_values_fill_the_memory()
    {
        using var client = new RespClient(_server.Port);
        Assert.Contains(
            "all values of a transaction", Execute(client, ["PING", .. ForKeys("huge", 70, "SETRANGE # 1000000 x")]),
            StringComparison.Ordinal);
    }
}

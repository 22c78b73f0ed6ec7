using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Tests.Registers;
using Synod.Api.Redis.Tests.Servers;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Limits;

namespace Synod.Api.Redis.Tests.Connections;

/// <summary>On an idle node, no command gets TRYAGAIN, even if it is larger than the whole budget.</summary>
public sealed class SmallBudgetTests : IAsyncLifetime
{
    private const int BudgetBytes = 2 << 20;

    private static readonly string Value = new('v', 1_000_000);

    private readonly ClientContext _clients = new("redis");
    private readonly HttpHost _host =
        new(new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"] }, NullLoggerFactory.Instance);
    private RespClient _client = null!;
    private int _port;

    private MemoryShare Answers => _clients.Claim("answers", 0, 0);

    public async ValueTask InitializeAsync()
    {
        var options = new RedisApiOptions
        {
            ListenUrls = ["redis://127.0.0.1:0"],
            ReceivedBytesMax = BudgetBytes,
            AnswersBytesMax = BudgetBytes,
            Clients = _clients,
        };
        var endpoint = _host.Add(new RedisApi(
            new MemoryRegisters(new RedisChanges(), TimeProvider.System), options, NullLoggerFactory.Instance));
        await _host.StartAsync();
        _client = new RespClient(_port = new Uri(endpoint.Addresses[0]).Port);
        _client.Ask("SET", "k", Value);
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _host.DisposeAsync();
    }

    [Fact]
    public void A_command_and_an_answer_above_the_budget_succeed()
    {
        string[] keys = ["a", "b", "c", "d", "e", "f", "g", "h"];
        Assert.Equal("+OK", _client.Ask(["MSET", .. keys.SelectMany(static key => new[] { key, Value })]));
        Assert.Equal(9 * (Value.Length + 4), _client.Ask(["MGET", "k", .. keys]).Length);
        _client.Send([.. keys.SelectMany(static key => RespClient.Encode("GET", key))]);
        Assert.All(keys, _ => Assert.Equal(Value.Length + 2, _client.Read().Length));
    }

    [Fact]
    public void An_answer_that_never_fits_gets_a_final_error_and_keeps_no_memory()
    {
        Assert.Matches("^-ERR .*an answer 32 MiB", _client.Ask(["MGET", .. Enumerable.Repeat("k", 40)]));
        Assert.True(SpinWait.SpinUntil(() => Answers.Used!() == 0, TimeSpan.FromMinutes(1)));
        Assert.StartsWith(
            "-ERR the names have more", _client.Ask("PUBSUB", "NUMSUB", Value, Value), StringComparison.Ordinal);
    }

    /// <summary>A library that shares one connection sends the commands of independent callers like this.</summary>
    [Fact]
    public void A_read_does_not_fail_because_of_the_others_in_its_pipeline()
    {
        _client.Send([.. Enumerable.Repeat(RespClient.Encode("STRLEN", "k"), 200).SelectMany(static bytes => bytes)]);
        Assert.All(Enumerable.Range(0, 200), _ => Assert.Equal("1000000", _client.Read()));
    }

    [Fact]
    [Checklist("30")]
    public void Clients_that_do_not_read_cause_no_error_for_another_one()
    {
        _client.Ask("SET", "part", Value[..100_000]);
        var gets = Enumerable.Repeat(RespClient.Encode("GET", "part"), 500).SelectMany(static get => get).ToArray();
        List<RespClient> stalled = [.. Enumerable.Range(0, 8).Select(_ => new RespClient(_port))];
        stalled[0].Send(["MGET", .. Enumerable.Repeat("k", 20)]);
        Assert.True(SpinWait.SpinUntil(() => Answers.Used!() > BudgetBytes, TimeSpan.FromMinutes(1)));
        stalled[1..].ForEach(client => client.Send(gets));
        _client.Send([.. RespClient.Encode("GET", "part"), .. RespClient.Encode("MGET", "part", "part")]);
        Assert.Equal((100_002, 200_008), (_client.Read().Length, _client.Read().Length));
        stalled.ForEach(static client => client.Dispose());
        Assert.True(SpinWait.SpinUntil(() => Answers.Used!() == 0, TimeSpan.FromMinutes(1)));
    }

    /// <summary>Enough memory is free, so the server does not disconnect the stalled client.</summary>
    [Fact]
    [Checklist("30")]
    public void A_stalled_command_that_may_keep_its_memory_causes_no_error_for_another_one()
    {
        var requests = _clients.Claim("requests", 0, 0);
        using RespClient first = new(_port), second = new(_port);
        first.Send(RespClient.Encode("SET", "first", Value[..700_000]).AsSpan(..^1000));
        second.Send(RespClient.Encode("SET", "second", Value[..200_000]).AsSpan(..^1000));
        Assert.True(SpinWait.SpinUntil(() => requests.Used!() == BudgetBytes / 8 * 5, TimeSpan.FromMinutes(1)));
        Assert.Equal("+OK", _client.Ask("SET", "k", Value));
    }

    [Fact]
    public void Lists_of_keys_share_the_budget_and_return_their_memory()
    {
        var budget = new ByteBudget(20_000);
        List<ReadOnlyMemory<byte>> page = [Encoding.ASCII.GetBytes(Value[..8000])];
        using (var first = new KeyList(budget))
        using (var second = new KeyList(budget))
        {
            Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(first.TryAdd(page)));
            Assert.Equal(KeyList.NoMemory, second.TryAdd(page));
        }
        Assert.Equal(0, budget.Bytes);
    }

    [Fact]
    public void A_list_of_keys_is_refused_while_an_unread_answer_takes_the_budget()
    {
        var names = Enumerable.Range(0, 100).Select(static number => $"{Value[..100]}{number}");
        _client.Ask(["MSET", .. names.SelectMany(static name => new[] { name, "" })]);
        using var stalled = new RespClient(_port);
        stalled.Send(["MGET", .. Enumerable.Repeat("k", 30)]);

        // The use of the budget is steady only once the long answer waits for its reader.
        Assert.True(SpinWait.SpinUntil(
            () => Answers.Used!() > BudgetBytes
                && _client.Ask("KEYS", "*").StartsWith("-TRYAGAIN other answers", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1)));
        Assert.Equal("[\"k\"]", _client.Ask("KEYS", "k"));
    }

    [Fact]
    public void Each_refusal_at_a_limit_is_counted_and_no_other_error()
    {
        _client.Ask("SADD", "set", Value);
        string[][] refused =
        [
            ["SADD", "set", Value[1..]], ["SETRANGE", "k", "90000000", "x"], ["EVAL", "while true do end", "0"],
            ["MGET", .. Enumerable.Repeat("k", 40)], ["SRANDMEMBER", "set", "-1000000"], ["SUBSCRIBE", Value],
        ];
        Assert.All(["INCR k", "SET k", "NOTHING"], (string line) => Assert.Matches("^-ERR", _client.Ask(line)));
        Assert.Matches("^-ERR", _client.Ask("EVAL", "return redis.error_reply('ERR the order is too large')", "0"));

        Assert.All(refused, command => Assert.Matches("^-ERR", _client.Ask(command)));

        Assert.Equal(refused.Length, _clients.Requests.Refusals.Count);
    }

    [Fact]
    public void Only_one_caller_can_exceed_a_budget()
    {
        var budget = new ByteBudget(100);
        budget.Take(50);
        Assert.True(budget.TryTakeMore(40, ownBytes: 0));
        Assert.True(budget.TryTakeMore(400, ownBytes: 40));
        Assert.False(budget.TryTakeMore(1, ownBytes: 50));
    }
}

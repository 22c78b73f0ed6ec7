using StackExchange.Redis;
using Synod.Api.Redis.Tests.Servers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Transactions;

/// <summary>What commands on several keys do where Redis has nothing to compare with.</summary>
public sealed class SeveralKeysTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>, IDisposable
{
    private readonly RespClient _client = new(server.Port);

    public void Dispose()
    {
        server.Registers.FailureOf = _ => null;
        _client.Ask("FLUSHALL");
        _client.Dispose();
    }

    [Theory]
    [InlineData("MSET a 2 held 2")]
    [InlineData("RENAME a held")]
    [InlineData("RENAME held a")]
    [InlineData("COPY held a REPLACE")]
    [InlineData("SUNIONSTORE held none")]
    [InlineData("MULTI|INCR a|SET held 2|EXEC")]
    [InlineData("MULTI|DEL a b|MSET held 2|EXEC")]
    [InlineData("EVAL redis.call('incr',KEYS[1])redis.pcall('set',KEYS[2],2) 2 a held")]
    public void A_refusal_for_one_key_changes_no_key(string commands)
    {
        _client.Ask("SET a 1");
        var token = _client.Ask("LOCK held me 100000");
        Assert.Contains("the key is a lock", Run(commands), StringComparison.Ordinal);
        Assert.Equal(("\"1\"", token), (_client.Ask("GET a"), _client.Ask("EXTEND held me 100000")));
    }

    [Checklist("43")]
    [Theory]
    [InlineData("EVAL redis.call('set',KEYS[1],1)redis.call('set',KEYS[2],1)error() 2 a b")]
    [InlineData("EVAL redis.call('set',KEYS[1],1)redis.pcall('mset',KEYS[2],1,'c',1) 2 a b")]
    [InlineData("MULTI|GET c|EVAL redis.call('mset',KEYS[1],1,KEYS[2],1)error() 2 a b|EXEC")]
    [InlineData("MULTI|SET c 1|EVAL redis.call('set','c',2) 1 a|EXEC")]
    [InlineData("EVAL_RO redis.call('del',KEYS[1],KEYS[2]) 2 a b")]
    public void A_script_that_fails_or_uses_an_undeclared_key_changes_no_key(string commands)
    {
        Assert.Contains("-", Run(commands), StringComparison.Ordinal);
        Assert.Equal("0", _client.Ask("EXISTS a b c"));
    }

    [Theory]
    [InlineData("MULTI|SET a 1|SET b 1|EXEC")]
    [InlineData("MULTI|MSET a 1 b 1|EXEC")]
    [InlineData("MULTI|GET a|GET b|EXEC")]
    [InlineData("MULTI|SET a 1|EXEC")]
    public void A_watched_key_that_was_written_and_deleted_aborts_the_transaction(string commands)
    {
        Assert.Equal("[nil]", Run("WATCH other watched|SET watched 1|DEL watched|" + commands));
        Assert.Equal("0", _client.Ask("EXISTS a b"));
        Assert.Matches(@"^\[(\+OK|nil, nil)", Run("WATCH other watched|" + commands));
    }

    [Fact]
    public async Task StackExchange_Redis_checks_a_condition_on_another_key()
    {
        await using var connection =
            await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{server.Port},syncTimeout=30000");
        foreach (var isOpen in new[] { true, false })
        {
            var transaction = connection.GetDatabase().CreateTransaction();
            transaction.AddCondition(Condition.KeyNotExists("closed"));
            _ = transaction.StringIncrementAsync("entered");
            Assert.Equal(isOpen, await transaction.ExecuteAsync());
            _client.Ask("SET closed 1");
        }
        Assert.Equal("\"1\"", _client.Ask("GET entered"));
    }

    [Checklist("25")]
    [Theory]
    [InlineData("MSET a 1 b 1")]
    [InlineData("RENAME a b")]
    [InlineData("MULTI|SET a 1|SET b 1|EXEC")]
    [InlineData("EVAL return 2 a b")]
    public void An_unknown_outcome_is_reported_as_such(string commands)
    {
        server.Registers.FailureOf = _ => RegisterFailure.Unknown;
        Assert.StartsWith("-UNKNOWN", Run(commands), StringComparison.Ordinal);
    }

    [Checklist("25")]
    [Theory]
    [InlineData(RegisterFailure.Unknown, "-UNKNOWN", "0")]
    [InlineData(RegisterFailure.TooManyRequests, "1", "5")]
    internal void A_pipeline_is_repeated_only_if_its_transaction_has_certainly_failed(
        RegisterFailure failure, string answer, string keys)
    {
        server.Registers.FailureOf = request => request is TransactionRequest ? failure : null;
        _client.Send([.. "abcde".SelectMany(static key => RespClient.Encode("INCR", $"{key}"))]);
        Assert.All("abcde", _ => Assert.Equal(answer, _client.Read().Split(' ')[0]));
        Assert.Equal(keys, _client.Ask("DBSIZE"));
    }

    [Theory]
    [InlineData("MSET a 2 b 2", RegisterFailure.TooLarge, "^-ERR")]
    [InlineData("MSET a 2 b 2", RegisterFailure.NoMemory, "^-OOM")]
    [InlineData("DEL a absent b", RegisterFailure.NoMemory, "^-OOM .* Delete fewer keys")]
    [InlineData("UNLINK a b", RegisterFailure.NoSpace, "^-MISCONF .* Delete fewer keys")]
    internal void A_command_whose_transaction_is_refused_changes_no_key(
        string command, RegisterFailure failure, string error)
    {
        Run("MSET a 1 b 1");
        server.Registers.FailureOf = request => request is ChangesRequest ? failure : null;
        Assert.Matches(error, Run(command));
        Assert.Equal("[\"1\", \"1\"]", Run("MGET a b"));
    }

    private string Run(string commands) => commands.Split('|').Select(command => _client.Ask(command)).ToList()[^1];
}

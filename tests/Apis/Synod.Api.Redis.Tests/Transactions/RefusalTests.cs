using Synod.Api.Redis.Tests.Servers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Transactions;

/// <summary>Clients do not expect the errors that only Synod has. Nothing that depends on the refused command may run.</summary>
public sealed class RefusalTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>, IDisposable
{
    private static readonly string Large = new('x', 600_000);

    private readonly RespClient _client = new(server.Port);

    public void Dispose() => _client.Dispose();

    [Theory]
    [InlineData("WATCH", null)]
    [InlineData("WATCH a", RegisterFailure.NoQuorum)]
    [InlineData("WATCH a", RegisterFailure.TooManyRequests)]
    internal void A_refused_WATCH_aborts_the_next_transaction_only(string watch, RegisterFailure? failure)
    {
        _client.Ask("SET a old");
        server.Registers.FailureOf = _ => failure;
        var refusal = _client.Ask(watch);
        server.Registers.FailureOf = _ => null;
        Assert.Equal("\"old\"", _client.Ask("GET a"));
        Assert.Equal(
            $"-EXECABORT Transaction discarded because of: WATCH has failed with {refusal[1..]}", Run("SET a new"));
        Assert.Equal("[\"old\"]", Run("GET a"));
    }

    [Fact]
    public void UNWATCH_ends_a_refused_WATCH()
    {
        _client.Ask("WATCH");
        _client.Ask("UNWATCH");
        Assert.Equal("[+OK]", Run("SET a new"));
    }

    [Theory]
    [InlineData("ZADD full 1 a{0}", "ZADD full 2 b{0}")]
    [InlineData("HSET full a {0}", "HSET full b {0}")]
    [InlineData("SADD full a{0}", "SADD full b{0}")]
    [InlineData("RPUSH full {0}", "RPUSH full {0}")]
    [InlineData("SET full {0}", "SETRANGE full 5000000 {0}")]
    [InlineData("SET full a", "SETBIT full 4000000000 1")]
    [InlineData("SADD full a", "SRANDMEMBER full -1000000")]
    public void A_refusal_inside_a_transaction_or_a_script_fails_all_of_it(string setup, string refused)
    {
        (setup, refused) = (setup.Replace("{0}", Large), refused.Replace("{0}", Large));
        _client.Ask("DEL full");
        _client.Ask(setup);
        _client.Ask("PERSIST full");
        var error = _client.Ask(refused);
        Assert.StartsWith("-", error, StringComparison.Ordinal);

        Assert.Equal(
            $"-EXECABORT Transaction discarded because of: {error[1..]}", Run("EXPIRE full 100", refused, "TYPE full"));
        Assert.Equal($"{error}, on @user_script:1", _client.Ask(
            ["EVAL", "redis.call('expire', KEYS[1], 100) redis.pcall(unpack(ARGV)) return 1", "1", "full", .. refused.Split(' ')]));
        Assert.Equal("-1", _client.Ask("TTL full"));
    }

    [Theory]
    [InlineData("SET held a")]
    [InlineData("PERSIST held")]
    public void A_change_of_a_lock_fails_its_whole_transaction(string refused)
    {
        _client.Ask("LOCK held me 100000");
        Assert.Matches("^-EXECABORT .*WRONGTYPE the key is a lock", Run("SET beside 1", refused));
        Assert.Equal("nil", _client.Ask("GET beside"));
    }

    [Theory]
    [InlineData("redis.pcall('get', 'other')", "-CROSSSLOT")]
    [InlineData("redis.pcall('exists', KEYS[1], 'other')", "-CROSSSLOT")]
    [InlineData("pcall(redis.call, 'xlen', KEYS[1])", "-ERR This Redis command is not allowed from script: 'xlen'")]
    [InlineData("pcall(string.rep, 'x', 1e8)", "-ERR the script was stopped")]
    [InlineData("pcall(redis.call, 'nosuch')", "-ERR Unknown Redis command called from script: 'nosuch'")]
    [InlineData("pcall(function() return coroutine.wrap end)", "-ERR scripts of Synod cannot use coroutine")]
    [InlineData("xpcall(getfenv, tostring)", "-ERR scripts of Synod cannot use getfenv")]
    [InlineData("pcall(redis.acl_check_cmd, 'x')", "-ERR scripts of Synod cannot use redis.acl_check_cmd")]
    [InlineData("local t = {[string.rep('x', 1e6)] = 1} t.a = t pcall(cjson.encode, t)", "-ERR the command, script")]
    public void A_script_cannot_catch_a_refusal(string call, string error)
    {
        Assert.StartsWith(
            error, _client.Ask("EVAL", $"redis.call('set', KEYS[1], 1) {call} return 1", "1", "caught"),
            StringComparison.Ordinal);
        Assert.Equal("nil", _client.Ask("GET caught"));
    }

    [Theory]
    [InlineData("local system = coroutine or {} return pcall(error, 'own') or 1")]
    [InlineData("return pcall(function() return ({}).a.b end) or 1")]
    public void A_script_can_test_for_a_library_and_catch_its_own_errors(string script)
    {
        _client.Ask("EVAL", "return coroutine", "0");
        Assert.Equal("1", _client.Ask("EVAL", script, "0"));
    }

    [Fact]
    public void A_refusal_in_a_pipeline_fails_its_command_only()
    {
        _client.Send([
            .. RespClient.Encode("SET", "piped", "a"), .. RespClient.Encode("SETRANGE", "piped", "5000000", "b"),
            .. RespClient.Encode("APPEND", "piped", "c")]);
        Assert.Equal(
            ["+OK", "-ERR", "2"], Enumerable.Range(0, 3).Select(_ => _client.Read().Split(' ')[0]).ToList());
    }

    [Theory]
    [InlineData("FLUSHDB", "SELECT 0")]
    [InlineData("FLUSHALL", "RESET")]
    [InlineData("DEL zero", "SELECT 0")]
    [InlineData("SET zero other", "SELECT 0")]
    [InlineData("GET zero", "SELECT 0")]
    [InlineData("MGET zero zero", "SELECT 0")]
    [InlineData("KEYS *", "SELECT 0")]
    public void After_a_refused_SELECT_no_command_reaches_database_0(string command, string back)
    {
        _client.Ask("SET zero mine");
        Assert.Equal("-ERR DB index is out of range", _client.Ask("SELECT 16"));
        Assert.StartsWith("-ERR the last SELECT", _client.Ask(command), StringComparison.Ordinal);
        Assert.StartsWith("-", Run(command), StringComparison.Ordinal);
        Assert.Equal("+PONG", _client.Ask("PING"));
        _client.Ask(back);
        Assert.Equal("\"mine\"", _client.Ask("GET zero"));
    }

    private string Run(params string[] commands)
    {
        _client.Ask("MULTI");
        Array.ForEach(commands, command => _client.Ask(command));
        return _client.Ask("EXEC");
    }
}

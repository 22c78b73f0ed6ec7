using System.Globalization;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Servers;
using Synod.Registers;

namespace Synod.Api.Redis.Tests.Locks;

public sealed class LockTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    private const string Minute = "60000";

    [Fact]
    public void Each_new_holder_gets_a_larger_token()
    {
        using var client = new RespClient(server.Port);
        var last = 0L;
        for (var i = 0; i < 5; i++)
        {
            var token = long.Parse(client.Ask("LOCK", "grows", "me", Minute), CultureInfo.InvariantCulture);
            Assert.True(token > last);
            last = token;
            Assert.Equal("1", client.Ask("UNLOCK grows me"));
        }
    }

    /// <summary>The registers of a recovered directory can belong to another change function.</summary>
    [Theory]
    [InlineData("06" + "0700000000000000" + "6D65", "06" + "0901000000000000" + "6D65")]
    [InlineData("01" + "0700000000000000" + "6D65", null)]
    [InlineData("06" + "00000000000000", null)]
    [InlineData("06" + "0000000000000000", null)]
    [InlineData("06" + "736563726574732E", null)]
    public void A_recovery_changes_only_payloads_that_are_locks(string payload, string? moved) => Assert.Equal(
        moved ?? payload,
        Convert.ToHexString(new RedisChanges().MoveVersions(Convert.FromHexString(payload), 9, moved: 265).Span));

    [Fact]
    public void Extending_keeps_the_token()
    {
        using var client = new RespClient(server.Port);
        var token = client.Ask("LOCK", "kept", "me", Minute);
        Assert.Equal(token, client.Ask("EXTEND", "kept", "me", Minute));
        Assert.Equal(token, client.Ask("LOCK", "kept", "me", Minute));
        Assert.StartsWith(
            $"[\"owner\", \"me\", \"token\", {token}, \"pttl\", ", client.Ask(
                "LOCKINFO kept"), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_holder_can_extend_and_release()
    {
        using var client = new RespClient(server.Port);
        client.Ask("LOCK", "held", "me", Minute);
        Assert.Equal("nil", client.Ask("LOCK", "held", "you", Minute));
        Assert.Equal("nil", client.Ask("EXTEND", "held", "you", Minute));
        Assert.Equal("0", client.Ask("UNLOCK held you"));
        Assert.Equal("1", client.Ask("UNLOCK held me"));
        Assert.Equal("nil", client.Ask("EXTEND", "held", "me", Minute));
        Assert.Equal("[nil]", client.Ask("LOCKINFO held"));
    }

    [Fact]
    public void Commands_that_replace_any_value_do_not_replace_a_lock()
    {
        using var client = new RespClient(server.Port);
        var token = client.Ask("LOCK", "fixed", "me", Minute);
        foreach (var command in new[] { "SET fixed 1", "SETEX fixed 10 1", "GETSET fixed 1", "APPEND fixed 1" })
        {
            Assert.StartsWith("-WRONGTYPE ", client.Ask(command), StringComparison.Ordinal);
        }
        Assert.StartsWith("-WRONGTYPE ", client.Ask("MSET fixed 1 free 1"), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("GET free"));
        Assert.Equal(token, client.Ask("EXTEND", "fixed", "me", Minute));
        Assert.Equal("1", client.Ask("DEL fixed"));
    }

    [Fact]
    public void A_lock_is_free_after_its_time()
    {
        using var client = new RespClient(server.Port);
        var first = long.Parse(client.Ask("LOCK short me 1"), CultureInfo.InvariantCulture);
        string answer;
        while ((answer = client.Ask("LOCK", "short", "you", Minute)) == "nil")
        {
            Thread.Yield();
        }
        Assert.True(long.Parse(answer, CultureInfo.InvariantCulture) > first);
    }

    [Fact]
    public void Values_change_only_if_they_are_as_expected()
    {
        using var client = new RespClient(server.Port);
        client.Ask("SET cas a");
        Assert.Equal("0", client.Ask("CAS cas b c"));
        server.Registers.StopClock();
        var answers = (client.Ask("CAS cas a b EX 100"), client.Ask("TTL cas"));
        server.Registers.ResumeClock();
        Assert.Equal(("1", "100"), answers);
        Assert.Equal("-ERR syntax error", client.Ask("CAS cas b c NX"));
        Assert.Equal("0", client.Ask("CAS none a b"));
    }

    [Theory]
    [InlineData(99_499, "99")]
    [InlineData(99_500, "100")]
    public void The_remaining_seconds_are_rounded_as_in_Redis(int milliseconds, string seconds)
    {
        using var client = new RespClient(server.Port);
        server.Registers.StopClock();
        client.Ask($"SET rounded a PX {milliseconds}");
        var answer = client.Ask("TTL rounded");
        server.Registers.ResumeClock();
        Assert.Equal(seconds, answer);
    }

    [Fact]
    public void The_time_of_expiry_is_not_rounded_down_twice()
    {
        // PEXPIREAT 5000 has come at 1000.2. PEXPIRETIME comes at 2000.7.
        var command = Command.Of(2, now: 2000, "pexpiretime"u8.ToArray(), "k"u8.ToArray());
        var state = new RegisterView("\u0001v"u8.ToArray(), 1, 2, TimeSpan.FromMilliseconds(2999.5));
        Assert.Equal(":5000\r\n"u8, new RedisChanges().Apply(state, command.Bytes).Outcome.Span);
    }

    [Fact]
    public void A_version_is_never_used_twice()
    {
        using var client = new RespClient(server.Port);
        var first = client.Ask("CASVER versions 0 a");
        Assert.Equal("nil", client.Ask("CASVER versions 0 b"));
        Assert.Equal($"[{first}, \"a\"]", client.Ask("GETVER versions"));
        client.Ask("DEL versions");
        Assert.Equal("[nil]", client.Ask("GETVER versions"));
        client.Ask("SET versions a");
        Assert.Equal("nil", client.Ask("CASVER", "versions", first, "c"));
    }
}

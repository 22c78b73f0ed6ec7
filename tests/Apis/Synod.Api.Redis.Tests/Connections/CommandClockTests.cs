using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Connections;

/// <summary>The cluster agrees on a time in 1970, so the clock of this machine is far ahead.</summary>
public sealed class CommandClockTests : IAsyncLifetime
{
    private readonly RedisUnderTest _server;
    private int _unknownReadings;

    public CommandClockTests() => _server = new()
    {
        Options = new() { AgreedTime = () => Interlocked.Decrement(ref _unknownReadings) < 0 ? 1_000_000 : null },
    };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("SET k v EXAT 9000")]
    [InlineData("GETEX k pxat 9000000")]
    [InlineData("EXPIREAT k 9000")]
    [InlineData("PEXPIREAT k 9000000")]
    [InlineData("EVAL redis.call('expireat',KEYS[1],9000) 1 k")]
    public void An_absolute_time_waits_for_the_time_of_the_cluster_and_counts_from_it(string command)
    {
        using var client = new RespClient(_server.Port);
        client.Ask("SET", "k", "v");
        _unknownReadings = 3;

        client.Ask(command.Split(' '));

        Assert.Matches("^(8000|7...)$", client.Ask("TTL", "k"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Without_that_time_only_such_commands_are_refused()
    {
        _unknownReadings = int.MaxValue;
        using var client = new RespClient(_server.Port);

        Assert.Equal("+OK", client.Ask("SET", "k", "v", "EX", "9000"));
        Assert.StartsWith("-CLUSTERDOWN", client.Ask("EXPIREAT", "k", "9000"), StringComparison.Ordinal);
        Assert.Equal("1", client.Ask("EXISTS", "k"));
    }

    /// <summary>One wait reads the time at most 115 times.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void The_commands_of_a_pipeline_share_one_wait()
    {
        const int Scripts = 3;
        _unknownReadings = 200;
        using var client = new RespClient(_server.Port);

        client.Send([.. Enumerable.Range(0, Scripts).SelectMany(_ => RespClient.Encode("EVAL", "return 1", "0"))]);

        for (var script = 0; script < Scripts; script++)
        {
            Assert.StartsWith("-CLUSTERDOWN", client.Read(), StringComparison.Ordinal);
        }
        Assert.InRange(Interlocked.Exchange(ref _unknownReadings, 0), 200 - 125, 200);
        Assert.Equal("1", client.Ask("EVAL", "return 1", "0"));
    }
}

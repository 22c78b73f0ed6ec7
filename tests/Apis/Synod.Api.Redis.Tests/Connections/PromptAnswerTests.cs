using Synod.Api.Redis.Tests.Servers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Connections;

/// <summary>An input gets its answers before a client library sends it again.</summary>
public sealed class PromptAnswerTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Theory]
    [InlineData("INCR a")]
    [InlineData("INCR a,INCR b,GET c")]
    [InlineData("MSET a 1 b 2,INCR c")]
    [InlineData("EVAL redis.call('incr',KEYS[1]) 2 a b;INCR c;RENAME a b")]
    [InlineData("RENAME a b;RENAME c d;INCR e")]
    public void An_input_waits_once_for_a_quorum_and_for_less_than_three_seconds(string input)
    {
        var commands = input.Split(input.Contains(';', StringComparison.Ordinal) ? ';' : ',');
        var waited = TimeSpan.Zero;
        server.Registers.FailureOf = request =>
        {
            waited += request.Patience;
            return RegisterFailure.Unknown;
        };
        using var client = new RespClient(server.Port);

        client.Send([.. commands.SelectMany(static command => RespClient.Encode(command.Split(' ')))]);

        Assert.StartsWith("-UNKNOWN", client.Read(), StringComparison.Ordinal);
        Assert.All(commands.Skip(1), _ => Assert.StartsWith("-CLUSTERDOWN", client.Read(), StringComparison.Ordinal));
        Assert.InRange(waited.TotalSeconds, 1, 2.9);
        server.Registers.FailureOf = static _ => null;
        Assert.Equal("+OK", client.Ask("SET a 1"));
    }

    [Theory]
    [InlineData("UNKNOWN job")]
    [InlineData("CLUSTERDOWN job")]
    public void The_error_of_a_script_does_not_fail_the_rest_of_its_input(string error)
    {
        using var client = new RespClient(server.Port);

        client.Send([
            .. RespClient.Encode(["EVAL", $"return redis.error_reply('{error}')", "1", "job"]),
            .. RespClient.Encode(["SET", "job", "1"]),
        ]);

        Assert.StartsWith($"-{error}", client.Read(), StringComparison.Ordinal);
        Assert.Equal("+OK", client.Read());
    }
}

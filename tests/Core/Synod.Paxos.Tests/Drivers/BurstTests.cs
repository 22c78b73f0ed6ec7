using Synod.Paxos.Drivers;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>A UDP socket drops the end of a long burst, and each such loss makes the next repetition later.</summary>
[Trait("Category", "Slow")]
public sealed class BurstTests
{
    private const int DefaultReceiveBufferBytesOfLinux = 212_992;

    private readonly DriverCluster _cluster = new(snapshotAfterBytes: 8 << 20)
    {
        InboxBytesMax = DefaultReceiveBufferBytesOfLinux,
    };

    [Theory]
    [InlineData(40, 30_000)]
    [InlineData(1500, 10)]
    public void A_member_catches_up_through_a_socket_with_the_default_buffer(int commands, int length)
    {
        var (leader, absent) = (_cluster.Leader, _cluster.Follower);
        absent.Driver = null;
        AppendAtOnce(leader, commands, length);

        _cluster.Start(absent);
        Assert.Equal(commands * length, _cluster.Await(absent.Read).Result.Length);
    }

    [Fact]
    public void A_follower_forwards_long_commands_through_a_socket_with_the_default_buffer() =>
        AppendAtOnce(_cluster.Follower, commands: 40, length: 30_000);

    private void AppendAtOnce(DriverCluster.Member member, int commands, int length)
    {
        List<Outcome> outcomes = [];
        for (var i = 0; i < commands; i++)
        {
            member.Append(new string('x', length), outcomes.Add);
        }
        _cluster.RunUntil(() => outcomes.Count == commands);
        Assert.All(outcomes, static outcome => Assert.Equal(OutcomeKind.Done, outcome.Kind));
    }
}

using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;

namespace Synod.Blobs.Tests;

/// <summary>The node's own clock is a day behind those of the other voters.</summary>
public sealed class ClusterClockTests
{
    private static readonly DateTimeOffset Own = DateTimeOffset.UnixEpoch;

    private readonly ScriptedCluster _cluster = new();
    private DateTimeOffset _ofPeers = Own.AddDays(1);

    public ClusterClockTests() => _cluster.Clock = peer => peer is null ? Own : _ofPeers;

    private BlobNode Node => _cluster.Node;

    [Fact]
    public void The_corrected_time_goes_on_between_two_comparisons() => _cluster.Run(async () =>
    {
        var clock = new ClusterClock(Node);
        await clock.CompareAsync();

        await Node.Actor.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(_ofPeers.AddSeconds(10), await clock.CorrectAsync(Own));
        Assert.Equal(_ofPeers.AddDays(1), await clock.CorrectAsync(_ofPeers.AddDays(1)));
    });

    [Fact]
    public void The_clocks_are_compared_once_a_minute() => _cluster.Run(async () =>
    {
        await Node.Actor.DelayAsync(TimeSpan.FromSeconds(5));
        var questions = 0;
        _cluster.Answer = (peer, _) =>
        {
            questions += peer == ScriptedCluster.Third ? 1 : 0;
            return ChunkStatus.Done;
        };
        _ofPeers = _ofPeers.AddDays(1);

        await Node.Actor.DelayAsync(TimeSpan.FromSeconds(150));

        Assert.Equal(2, questions);
        Assert.True(await Node.CorrectAsync(Own) > _ofPeers);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void The_first_correction_waits_until_a_peer_answers_and_no_longer(int seconds) => _cluster.Run(async () =>
    {
        var (clock, answersAt) = (new ClusterClock(Node), Node.Actor.Now + TimeSpan.FromSeconds(seconds));
        var questions = 0;
        _cluster.Answer = (_, _) =>
        {
            questions++;
            return Node.Actor.Now >= answersAt ? ChunkStatus.Done : ChunkStatus.Missing;
        };

        var corrected = await clock.CorrectAsync(Own);

        Assert.InRange(corrected, _ofPeers, _ofPeers.AddSeconds(1));
        Assert.InRange(Node.Actor.Now - answersAt, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        Assert.InRange(questions, 2, 40);
    });

    [Fact]
    public void A_node_that_hears_no_other_clock_gives_no_time() => _cluster.Run(async () =>
    {
        _cluster.Answer = static (_, _) => ChunkStatus.Missing;

        await Assert.ThrowsAsync<BlobException>(async () => await new ClusterClock(Node).CorrectAsync(Own));
    });

    [Theory]
    [InlineData(900)]
    [InlineData(-900)]
    public void Two_wrong_clocks_of_five_neither_end_nor_age_an_object(int days)
    {
        var wrong = Own.AddDays(days);
        var five = new ScriptedCluster(voters: 5)
        {
            Clock = peer => peer is null || peer == ScriptedCluster.Third ? wrong : Own,
        };
        five.Run(async () =>
        {
            var clock = new ClusterClock(five.Node);
            Assert.Equal(Own, await clock.CompareAsync());
            Assert.True(await clock.CorrectAsync(wrong) >= Own);

            five.Answer = static (peer, _) => peer == ScriptedCluster.Third ? ChunkStatus.Done : ChunkStatus.Missing;
            Assert.Null(await clock.CompareAsync());
        });
    }

    [Fact]
    public void A_time_counts_as_reached_only_if_two_voters_have_reached_it() => _cluster.Run(async () =>
    {
        _cluster.Answer = static (peer, _) => peer == ScriptedCluster.Third ? ChunkStatus.Done : null;
        Assert.Equal(Own, await Node.Clock.CompareAsync());

        _cluster.Answer = static (_, _) => ChunkStatus.Done;
        Assert.Equal(_ofPeers, await Node.Clock.CompareAsync());
    });
}

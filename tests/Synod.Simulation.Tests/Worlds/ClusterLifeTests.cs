using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>The life of three whole nodes.</summary>
public sealed class ClusterLifeTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "System")]
    public void A_cluster_stays_quick_small_punctual_and_strong() => TestSeeds.RunBatch(LifeWorlds.Lives, output);

    [Fact]
    [Trait("Category", "System")]
    public void A_cluster_stays_quick_small_punctual_and_strong_on_slow_links() =>
        TestSeeds.RunBatch(LifeWorlds.SlowLives, output);

    [Fact]
    [Trait("Category", "Long")]
    public void Things_end_in_time_through_a_long_absence() =>
        Assert.Empty(LifeWorlds.RunLife(new SeedRun(1), Hardships.Absence | Hardships.Expiry).Violations);

    [Fact]
    [Trait("Category", "Long")]
    public void Keys_and_objects_of_days_end_in_time_through_daily_deployments()
    {
        var life = Live(seed: 1, Hardships.Deployments | Hardships.Expiry, days: 9);
        Assert.Contains(StoreName.Objects, life.Time.Ended.Keys);
    }

    /// <summary>Discovery would take too long.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public void A_cluster_lives_for_a_year()
    {
        var life = Live(seed: 2, LifeWorlds.Borne & ~Hardships.Discovery, days: 365);
        Assert.Equal(4, life.Time.Ended.Count);
    }

    [Fact]
    public void Lanes_queue_their_frames_and_share_the_rate()
    {
        var line = new Line { BytesPerSecond = 1 << 20 };
        Assert.Equal(TimeSpan.FromSeconds(4), line.TryEnqueue(default, PeerLane.Data, 4 << 20));
        Assert.Equal(TimeSpan.FromSeconds(2), line.TryEnqueue(default, PeerLane.Bulk, 1 << 20));
        Assert.Equal(TimeSpan.FromSeconds(9), line.TryEnqueue(default, PeerLane.Data, 4 << 20));
        Assert.Null(line.TryEnqueue(default, PeerLane.Data, 1));
        var later = default(Instant) + TimeSpan.FromSeconds(9);
        Assert.Equal(TimeSpan.FromSeconds(1), line.TryEnqueue(later, PeerLane.Data, 1 << 20));
    }

    private ClusterLife Live(ulong seed, Hardships hardships, int days)
    {
        var life = new ClusterLife(seed, hardships, days).Run();
        Assert.True(life.World.Violations.Count == 0, $"{life.Plan}: {string.Join("; ", life.World.Violations)}");
        Assert.True(life.Now - default(Instant) >= TimeSpan.FromDays(days));
        output.WriteLine($"ran for {life.Calendar.Awake - default(Instant)}: {string.Join(", ", life.Time.Ended)}");
        return life;
    }
}

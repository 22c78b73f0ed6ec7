using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes.Life;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>Minutes in the life of three whole nodes. The variables of <see cref="SeedTests"/> apply.</summary>
public sealed class ClusterLifeTests(ITestOutputHelper output)
{
    private const int SearchedSeedsMax = 32;

    /// <summary><c>SYNOD_HARDSHIPS</c> replaces the hardships, for example with <c>All</c>.</summary>
    [Theory]
    [InlineData("Deployments, NewDisks, Accidents, LongValues")]
    [InlineData("SlowLinks, Expiry")]
    public void A_cluster_stays_quick_small_punctual_and_strong(string hardships)
    {
        var allowed = Enum.Parse<Hardships>(Environment.GetEnvironmentVariable("SYNOD_HARDSHIPS") ?? hardships);
        var bad = new ConcurrentBag<string>();
        SeedRange.FromEnvironment(1).ForEach((seed, _) =>
        {
            if (new ClusterLife(seed, allowed).Run() is { World.Violations: [var first, ..] } life)
            {
                bad.Add($"SYNOD_SEED={seed} ({life.Plan}): {first}");
            }
        });
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
    }

    /// <summary>The product has these defects. With the fix of one, its hardships move to the test above.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("NewDisks, Expiry", "time")] // A refilled member counts each time to live from zero.
    [InlineData("Deployments, Accidents, LongValues, Expiry", "time")] // Each restart loses some of a key's age.
    [InlineData("Absence, Expiry", "size")] // Tombstones go only while all voters run.
    [InlineData("Deployments, NewDisks, Absence, Accidents, LongValues", "size")] // So do old chunks.
    [InlineData("NewDisks, Rot, LongValues", "strength")] // A refill reads a damaged value, which stops its source.
    [InlineData("NewDisks, FullDisk", "strength")] // A chunk that one member lacks delays all votes of another.
    [InlineData("SlowLinks, LongValues", "traffic")] // Timers repeat what still waits in a queue.
    [InlineData("SlowLinks, LongValues, NewDisks", "strength")] // So a refill does not end.
    public void A_judge_finds_a_known_defect(string hardships, string judge)
    {
        var (seed, life) = Enumerable.Range(1, SearchedSeedsMax)
            .Select(seed => (seed, life: new ClusterLife((ulong)seed, Enum.Parse<Hardships>(hardships)).Run()))
            .FirstOrDefault(run => run.life.World.Violations.Any(v => v.StartsWith(judge, StringComparison.Ordinal)));

        Assert.True(seed > 0, $"The judge of {judge} has found nothing within {SearchedSeedsMax} seeds");
        output.WriteLine($"seed {seed} ({life.Plan}): {life.World.Violations[0]}");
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
}

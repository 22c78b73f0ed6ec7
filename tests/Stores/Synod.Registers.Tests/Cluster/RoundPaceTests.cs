namespace Synod.Registers.Tests.Cluster;

/// <summary>
/// Versions and fencing tokens follow the rounds. A restore keeps them growing only if the lost cluster has used fewer
/// than one round in a microsecond, or a hundred for each write (decision 0088).
/// </summary>
public sealed class RoundPaceTests
{
    private const ulong Epoch = 63_000_000_000_000;
    private const ulong RoundsPerRevision = 100;

    /// <summary>The changes write nothing, like attempts to take a lock that is held.</summary>
    [Fact]
    public void Versions_keep_growing_if_a_backup_is_restored_again_after_contention()
    {
        var lost = Restore(7, Epoch);
        var restoredAt = lost.Now;
        Contend(lost, clientsPerNode: 16, keys: 8, "get", milliseconds: 4000);
        var last = NewVersion(lost);
        var elapsed = lost.Now - restoredAt + TimeSpan.FromSeconds(1);

        var restored = Restore(7, Epoch + (ulong)elapsed.TotalMicroseconds);

        Assert.InRange(NewVersion(restored), last + 1, ulong.MaxValue);
    }

    [Theory]
    [InlineData("get", 3000, new[] { 0, 0, 0, 0, 0 })]
    [InlineData("set b", 30_000, new[] { 100, 40, 40, 15, 0 })]
    public void Versions_keep_growing_after_a_bump_that_covers_all_lost_changes(
        string change, int milliseconds, int[] distances)
    {
        var lost = new TestCluster(distances.Length);
        lost.Change(1, "other", "set a");
        var saved = lost[1].HighestRound;
        lost.Network.PlaceAt(distances);
        var changes = Contend(lost, clientsPerNode: 1, keys: 1, change, milliseconds);
        var last = NewVersion(lost);

        var restored = Restore(distances.Length, saved + ((changes + 10) * RoundsPerRevision));

        Assert.InRange(NewVersion(restored), last + 1, ulong.MaxValue);
    }

    private static TestCluster Restore(int members, ulong round) => new(members, restore: files => files.Finish(round));

    private static ulong NewVersion(TestCluster cluster)
    {
        cluster.Change(1, "key0", "set c");
        var read = new TestRead("key0");
        cluster[1].Submit(read);
        cluster.Run(() => read.HasEnded);
        return read.State!.Value.Version;
    }

    /// <summary>Returns the number of changes.</summary>
    private static ulong Contend(TestCluster cluster, int clientsPerNode, int keys, string change, int milliseconds)
    {
        var (random, count, nodes) = (new Random(1), 0UL, cluster.Configuration.Voters.Count);
        for (var key = 0; key < keys; key++)
        {
            cluster.Change(1, $"key{key}", "set a");
        }
        cluster.Pass(20);
        var clients = new TestChange?[nodes * clientsPerNode];
        for (var step = 0; step < milliseconds; step++)
        {
            for (var client = 0; client < clients.Length; client++)
            {
                if (clients[client] is null or { HasEnded: true })
                {
                    clients[client] = cluster.Begin((client % nodes) + 1, $"key{random.Next(keys)}", change);
                    count++;
                }
            }
            cluster.Step();
        }
        cluster.Run(() => Array.TrueForAll(clients, static client => client!.HasEnded));
        return count;
    }
}

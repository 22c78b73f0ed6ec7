using System.IO.Compression;

namespace Synod.EndToEnd.Tests;

/// <summary>The data directories of three members that ran the first build, whose directories have format 1.</summary>
/// <remarks>
/// The members were killed with 199 keys put, ranges deleted, a compaction, and leases granted, renewed, revoked and
/// expired. n3 was killed first, 80 decrees earlier. The snapshot of slot 200 was then removed from n2, and all
/// snapshots from n3. So every member replays another part of the log. The zeros at the ends of the journals are left
/// out.
/// </remarks>
public sealed class FirstFormatTests(ITestOutputHelper output)
{
    private const int PeerPort = 2380;
    private const long JournalBytes = 64 << 20;

    /// <summary>The revision when the members were killed.</summary>
    private const string Revision = "247";

    /// <summary>What the first build answered to <c>etcdctl endpoint hashkv</c> at that revision.</summary>
    private const string Hash = "2713025879";

    /// <summary>Taken by the present build, right after the last decree of the first one.</summary>
    private const string FirstOwnSnapshot = "snapshot-000000000000012c";

    private static readonly string[] s_often = ["--snapshot-count", "100"];

    [Fact]
    public async Task Members_of_the_first_build_continue_with_all_keys_revisions_and_leases()
    {
        // The addresses of the peers are part of the cluster's identity.
        var places = Enumerable.Range(1, 3).Select(
            i => new NodePlace("127.0.0.1", $"127.181.7.{i}", []) { PeerPort = PeerPort });
        await using var cluster = await TestCluster.StartAsync(output, [.. places], Unpack, s_often);
        foreach (var node in cluster.Nodes)
        {
            await TestCluster.WaitAsync($"{node.Name} has all keys as they were", async () =>
            {
                var sum = await RunningCommand.EtcdctlAsync(
                    node.ClientUrl, "endpoint", "hashkv", "--rev", Revision, "-w", "json");
                return sum.ExitCode == 0 && sum.Output.Contains($"\"hash\":{Hash}", StringComparison.Ordinal);
            });
        }
        await AssertLeaseAsync(cluster, "26620bb4156393cd", "lease/a1 lease/a2");
        await AssertLeaseAsync(cluster, "39470a6e44ec3575", "lease/d1 lease/d2");

        // Snapshots contain the sum of all effects, also of those on leases that have ended.
        foreach (var node in cluster.Nodes)
        {
            await node.WaitForLineAsync("snapshot taken", "slot=300");
        }
        var snapshots = cluster.Nodes.Select(
            node => File.ReadAllBytes(Path.Combine(node.DataDirectory, FirstOwnSnapshot)));
        Assert.Single(snapshots.Select(Convert.ToHexString).Distinct(StringComparer.Ordinal));

        // Journals now contain records of both formats.
        await cluster.PutEventuallyAsync("new", "1");
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
        }
        foreach (var node in cluster.Nodes)
        {
            node.Start(s_often);
        }
        await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        await cluster.PutEventuallyAsync("newer", "2");
        await MemberSums.WaitUntilEqualAsync(cluster);
        Assert.Equal("1", await cluster.LocalValueAsync(cluster.Nodes[0], "new"));
        Assert.Equal("value-199", await cluster.LocalValueAsync(cluster.Nodes[0], "k199"));
    }

    private static async Task Unpack(TestCluster cluster)
    {
        await using var packed = typeof(FirstFormatTests).Assembly.GetManifestResourceStream("first-format")!;
        using var archive = new ZipArchive(packed);
        archive.ExtractToDirectory(cluster.TemporaryDirectory);
        foreach (
            var journal in Directory.GetFiles(cluster.TemporaryDirectory, "journal-0*", SearchOption.AllDirectories))
        {
            await using var file = File.OpenWrite(journal);
            file.SetLength(JournalBytes);
        }
    }

    private static async Task AssertLeaseAsync(TestCluster cluster, string id, string keys)
    {
        var lease = await RunningCommand.EtcdctlAsync(cluster.Endpoints, "lease", "timetolive", id, "--keys");
        Assert.Contains($"attached keys([{keys}])", lease.Everything, StringComparison.Ordinal);
    }
}

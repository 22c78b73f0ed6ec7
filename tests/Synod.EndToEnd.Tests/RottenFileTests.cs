using System.Globalization;
using Google.Protobuf;
using Synod.Client.Etcd;
using Synod.EndToEnd.Tests.Disks;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>Files that changed, tore or went while a node did not run.</summary>
public sealed class RottenFileTests(ITestOutputHelper output)
{
    private const int Clients = 8;
    private const int TornBytes = 10_000;

    /// <summary>A write is padded to a multiple of this: damage in the padding is harmless.</summary>
    private const int WriteAlignmentBytes = 4096;

    /// <summary>Longer than a node takes to be killed, shorter than a test waits.</summary>
    private static readonly TimeSpan StalledSync = TimeSpan.FromSeconds(25);
    private static readonly string[] s_identities = ["identity", "identity-copy"];

    /// <summary>What a medium may do, and what the node then says before it is refilled.</summary>
    private static readonly (string What, Action<NodeFiles> Do, string Says)[] s_fatal =
    [
        ("rot in a sealed segment", files => files.Flip(
            files.Segments[0], files.EndOf(files.Segments[0]) / 2, WriteAlignmentBytes),
            "A segment of the journal is missing or damaged"),
        ("a sealed segment gone", files => files.Remove(files.Segments[0]),
            "A segment of the journal is missing or damaged"),
        ("rot in the newest segment", files => files.Flip(
            files.Segments[^1], files.EndOf(files.Segments[^1]) / 2, WriteAlignmentBytes),
            "Synced records of the journal are damaged"),
        ("rot at the newest segment's begin", files => files.Flip(files.Segments[^1], 100), "of the journal"),
        ("the newest segment cut off", files => files.Cut(files.Segments[^1], files.EndOf(files.Segments[^1]) / 2),
            "Synced records of the journal are damaged"),
        ("the newest segment gone", files => files.Remove(files.Segments[^1]),
            "A segment of the journal is missing or damaged"),
        ("all of the journal gone", files => files.Remove([.. files.Segments, .. files.Spares, NodeFiles.Mark]),
            "The journal is missing"),
        ("the mark gone", files => files.Remove(NodeFiles.Mark), "The journal's mark file is missing"),
        ("rot in both copies of the mark", files => Array.ForEach([8, 4096 + 8], at => files.Flip(NodeFiles.Mark, at)),
            "both of its copies are damaged"),
        ("rot in both copies of the identity", files => Array.ForEach(s_identities, name => files.Flip(name, 60)),
            "The identity of the data directory is missing or both of its copies are damaged"),
        ("the identity gone", files => files.Remove(s_identities),
            "The identity of the data directory is missing or both of its copies are damaged"),
    ];

    [Checklist("11")]
    [Fact]
    public async Task A_node_whose_synced_files_are_rotten_or_gone_says_so_and_is_refilled()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);

        // On starved cores, several large values at once cause elections. Each would write them to the journal again.
        var keys = await FillAsync(cluster, count: 70, valueBytes: 1 << 20, clients: 1);
        var rotten = cluster.Nodes[1];
        var others = cluster.Nodes.Where(node => node != rotten).ToArray();
        await TestCluster.WaitAsync( // The two others suffice for an answer.
            "the member has all that was written", async () =>
                await cluster.LocalValueAsync(rotten, keys[^1]) is not null);
        await rotten.KillAsync();
        await cluster.PutEventuallyAsync("meanwhile", "x", others);
        var files = new NodeFiles(rotten);
        Assert.Equal(2, files.Segments.Count);
        foreach (var (what, damage, says) in s_fatal)
        {
            damage(files);
            var said = rotten.Log.Length;
            rotten.Start();
            await cluster.WaitUntilVotingAsync(rotten);
            var line = Assert.Single(
                rotten.Log[said..].Split('\n'), line => line.Contains("to refill it: ", StringComparison.Ordinal));
            Assert.True(line.Contains(says, StringComparison.Ordinal), $"{what}: {line}");
            Assert.DoesNotContain(": ,", line, StringComparison.Ordinal); // a place without a name
            Assert.NotNull(await cluster.LocalValueAsync(rotten, keys[^1]));
            Directory.Delete(Assert.Single(Directory.GetDirectories(rotten.DataDirectory, "damaged-*")), recursive: true);
            await rotten.TerminateAsync();
        }
        // Damage costs nothing in files that exist twice, are rebuilt or were never synced, even in all of them at
        // once.
        files.Flip("identity", 60);
        files.Flip(NodeFiles.Mark, 8);
        files.Remove(files.Spares);
        files.Write("snapshot-0000000000000001.new", 0, "of a crash"u8);
        files.Write(files.Segments[^1], files.EndOf(files.Segments[^1]) + 1000, "torn"u8);
        rotten.Start();
        await cluster.WaitUntilServingAsync(rotten);
        await rotten.WaitForLineAsync(" INFO ", "removed a torn write from the end of the journal");
        await cluster.PutEventuallyAsync("after", "x", rotten);
        await ExpectOnEveryNodeAsync(cluster, [.. keys, "meanwhile", "after"]);
        Assert.Equal(
            await File.ReadAllBytesAsync(Path.Combine(rotten.DataDirectory, "identity")),
            await File.ReadAllBytesAsync(Path.Combine(rotten.DataDirectory, "identity-copy")));
    }

    [Checklist("11")]
    [Fact]
    public async Task A_write_that_tore_before_its_sync_is_cut_off_and_none_that_was_acknowledged()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        var files = new NodeFiles(node);
        var keys = await FillAsync(cluster, count: 20, valueBytes: 100);
        using var client = cluster.Client();
        var stalled = await TracedSyncs.StallAsync(cluster, node, StalledSync);
        var end = files.EndOf(files.Segments[^1]);
        var torn = client.PutAsync(TestCluster.Put("torn", new string('x', TornBytes)), CancellationToken.None);
        await TestCluster.WaitAsync("the write waits for its sync", () =>
            Task.FromResult(files.EndOf(files.Segments[^1]) >= end + TornBytes));
        var killed = node.KillAsync();
        await stalled.DisposeAsync();
        await killed;
        var failure = await Assert.ThrowsAsync<EtcdException>(() => torn);
        Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
        // The power fails: of what was written and not synced a part arrived on the medium.
        files.Cut(files.Segments[^1], files.EndOf(files.Segments[^1]) - TornBytes / 2);
        node.Start();
        await cluster.WaitUntilServingAsync(node);
        await node.WaitForLineAsync(" INFO ", "removed a torn write from the end of the journal");
        await cluster.PutEventuallyAsync("after", "x");
        await ExpectOnEveryNodeAsync(cluster, [.. keys, "after"]);
        Assert.Null(await cluster.LocalValueAsync(node, "torn"));
    }

    [Checklist("28")]
    [Fact]
    public async Task A_rotten_snapshot_is_passed_over_and_without_a_sound_one_the_node_is_refilled()
    {
        string[] often = ["--snapshot-count", "500"];
        await using var cluster = await TestCluster.StartAsync(output, 3, often);
        var rotten = cluster.Nodes[2];
        await FillAsync(cluster, count: 2200, valueBytes: 100);
        await rotten.WaitForLineAsync("journal trimmed up to");
        // Continue into the next journal segment, whose first record says what was released.
        await FillAsync(cluster, count: 70, valueBytes: 1 << 20);
        await MemberSums.WaitUntilEqualAsync(cluster); // The writes needed only the other two.
        await rotten.KillAsync();
        await cluster.PutEventuallyAsync("meanwhile", "x", cluster.Nodes[0], cluster.Nodes[1]);
        var files = new NodeFiles(rotten);
        var damaged = files.Snapshots[^1];
        files.Flip(damaged, files.EndOf(damaged) / 2);
        rotten.Start(often);
        await cluster.WaitUntilServingAsync(rotten);
        await rotten.WaitForLineAsync(" ERROR ", "a snapshot is damaged; the previous one is used");
        await rotten.WaitForLineAsync("state restored from a snapshot slot=");
        await cluster.PutEventuallyAsync("after", "x", rotten);
        await MemberSums.WaitUntilEqualAsync(cluster);
        await rotten.KillAsync();
        Assert.NotEmpty(files.Snapshots);
        files.Snapshots.ToList().ForEach(name => files.Flip(name, files.EndOf(name) / 3));
        rotten.Start(often);
        await cluster.WaitUntilVotingAsync(rotten);
        Assert.True(rotten.HasLine(" ERROR ", "The journal begins after slot", "no sound snapshot"));
        await MemberSums.WaitUntilEqualAsync(cluster);
    }

    /// <summary>Writes so many values, each acknowledged.</summary>
    private static async Task<IReadOnlyList<string>> FillAsync(
        TestCluster cluster, int count, int valueBytes, int clients = Clients)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        using var client = cluster.PatientClient();
        var next = 0;
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            for (var i = Interlocked.Increment(ref next) - 1; i < count; i = Interlocked.Increment(ref next) - 1)
            {
                var key = ByteString.CopyFromUtf8(KeyOf(i));
                await TestCluster.WaitAsync($"{KeyOf(i)} is written", () => TryPutAsync(key));
            }
        }));
        return [.. Enumerable.Range(0, count).Select(KeyOf)];

        async Task<bool> TryPutAsync(ByteString key)
        {
            try
            {
                await client.PutAsync(new PutRequest { Key = key, Value = value }, CancellationToken.None);
                return true;
            }
            catch (Client.Etcd.EtcdException e) when (e.Message.Contains("timed out", StringComparison.Ordinal))
            {
                return false; // On a busy machine the large values can cost the leader its place.
            }
        }
    }

    private static string KeyOf(int number) => string.Create(CultureInfo.InvariantCulture, $"fill/{number:d4}");

    private static async Task ExpectOnEveryNodeAsync(TestCluster cluster, IReadOnlyList<string> keys)
    {
        foreach (var node in cluster.Nodes)
        {
            await TestCluster.WaitAsync(
                $"{node.Name} caught up", async () => await cluster.LocalValueAsync(node, keys[^1]) is not null);
            using var client = cluster.Client(node);
            var all = await client.RangeAsync(
                new RangeRequest
                {
                    Key = ByteString.CopyFrom(0),
                    RangeEnd = ByteString.CopyFrom(0),
                    KeysOnly = true,
                    Serializable = true,
                },
                CancellationToken.None);
            Assert.Empty(keys.Except(all.Kvs.Select(kv => kv.Key.ToStringUtf8())));
        }
        await MemberSums.WaitUntilEqualAsync(cluster);
    }
}

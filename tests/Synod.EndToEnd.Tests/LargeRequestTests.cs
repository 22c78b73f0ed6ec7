using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// Requests of 32 MiB, on members with the least memory that allows them. They run alone, because the other clusters
/// would delay such a request beyond its timeout.
/// </summary>
[CollectionDefinition(nameof(LargeRequestTests), DisableParallelization = true)]
[Collection(nameof(LargeRequestTests))]
[Trait("Category", "Long")]
public sealed class LargeRequestTests(ITestOutputHelper output)
{
    private const int RequestBytesMax = 32 << 20;

    public static readonly string[] Flags = [$"--max-request-bytes={RequestBytesMax}"];

    internal static PutRequest LargePut(string key)
    {
        var value = new byte[RequestBytesMax - 100];
        new Random(1).NextBytes(value);
        return new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = UnsafeByteOperations.UnsafeWrap(value) };
    }

    [Fact]
    public async Task The_longest_value_is_replicated_and_outlasts_restart_refill_and_restore()
    {
        await using var cluster = await StartAsync();
        foreach (var node in cluster.Nodes)
        {
            using var client = cluster.PatientClient(node);
            await client.PutAsync(LargePut(node.Name), CancellationToken.None);
        }
        // The others hold and send such values without the setting.
        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            if (node == cluster.Nodes[^1])
            {
                node.Wipe();
            }
            node.Start();
            await cluster.WaitUntilReadyAsync(node);
            await AssertValuesAsync(node);
        }
        var (synod, file) = (await SynodExecutable.PathAsync(), Path.Combine(cluster.TemporaryDirectory, "saved.db"));
        await RunAsync("snapshot", "save", file, "--endpoints", cluster.Endpoints);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Wipe();
            await RunAsync(
                "snapshot", "restore", file, "--name", node.Name, "--data-dir", node.DataDirectory,
                "--initial-cluster", cluster.InitialCluster);
            node.Start();
        }
        await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        await AssertValuesAsync(cluster.Nodes[0]);

        async Task RunAsync(params string[] arguments)
        {
            var result = await RunningCommand.RunAsync(synod, arguments);
            Assert.True(result.ExitCode == 0, result.Everything);
        }

        async Task AssertValuesAsync(NodeUnderTest node)
        {
            using var client = cluster.PatientClient(node);
            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("n"), RangeEnd = ByteString.CopyFromUtf8("o") };
            var (expected, found) = (LargePut("").Value, await client.RangeAsync(all, CancellationToken.None));
            Assert.Equal(cluster.Nodes.Count, found.Kvs.Count(key => key.Value.Span.SequenceEqual(expected.Span)));
        }
    }

    [Fact]
    public async Task Many_clients_with_the_longest_value_stop_no_member_and_elect_seldom()
    {
        // On a busy machine, the copies of one command can take a member more than a second.
        await using var cluster = await StartAsync("--election-timeout=5000");
        var (leader, put, stored) = (await cluster.LeaderAsync(), LargePut("n"), 0);
        const string Changes = "etcd_server_leader_changes_seen_total";
        var changes = await cluster.MetricAsync(leader, Changes);
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async number =>
        {
            using var client = cluster.PatientClient(cluster.Nodes[number % cluster.Nodes.Count]);
            while (Volatile.Read(ref stored) < 20 && cluster.Nodes.All(node => node.IsRunning))
            {
                if (await Record.ExceptionAsync(() => client.PutAsync(put, CancellationToken.None)) is { } refusal)
                {
                    output.WriteLine(refusal.Message);
                    await Task.Delay(500);
                }
                else
                {
                    Interlocked.Increment(ref stored);
                }
            }
        })).WaitAsync(TestCluster.Patience * 2);
        Assert.All(cluster.Nodes, node => Assert.True(node.IsRunning && !node.HasLine("OutOfMemory"), node.Log));
        Assert.InRange(await cluster.MetricAsync(leader, Changes) - changes, 0, 3);
    }

    private Task<TestCluster> StartAsync(params string[] more)
    {
        var place = NodePlace.Here with { Launcher = ["env", "DOTNET_GCHeapHardLimit=40000000"] }; // 1 GiB.
        return TestCluster.StartAsync(
            output, [place, place, place], static _ => Task.CompletedTask, [.. Flags, .. more]);
    }
}

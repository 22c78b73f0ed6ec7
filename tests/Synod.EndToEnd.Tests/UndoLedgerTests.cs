using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using StackExchange.Redis;
using Synod.Client.Etcd;
using Synod.EndToEnd.Tests.Basics;
using Synod.EndToEnd.Tests.S3;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// One application loses its data in four stores, while other clients write through all protocols. A ledger has each
/// write that they saw acknowledged.
/// </summary>
public sealed class UndoLedgerTests(ITestOutputHelper output)
{
    private const int Members = 3;
    private const int Keys = 3000;
    private const int Hashes = 1500;
    private const int Files = 60;
    private const int Nodes = 150;

    /// <summary>The application writes this name again after the deletion. The undo must leave it.</summary>
    private const int Rewritten = 7;

    private readonly NuGetClients _clients = new(Members);
    private readonly ConcurrentQueue<(ApiClient Client, string Name)> _ledger = [];

    [Fact]
    public async Task An_undo_restores_one_application_and_keeps_other_writes_although_it_and_a_member_are_killed()
    {
        await using var cluster = await TestCluster.StartAsync(output, Members, _clients.FlagsOf);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var (victim, witness) = (cluster.Nodes[0], cluster.Nodes[2]);
        using var shop = await Shop.OpenAsync(_clients, cluster.PatientClient(witness), witness);
        var backup = Path.Combine(cluster.TemporaryDirectory, "backup");
        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(_clients.All.Select(client => WriteAsync(client, cluster.Nodes[1], stop.Token)));
        try
        {
            await shop.FillAsync();
            await TestCluster.WaitAsync("a backup is saved", async () => (await RunningCommand.RunAsync(
                await SynodExecutable.PathAsync(), "backup", backup, "--endpoints", cluster.Endpoints)).ExitCode == 0);
            await AwaitWritesAsync(writers);
            await shop.DeleteAsync();
            await shop.RewriteAsync();

            using (var killed = await StartUndoAsync(cluster, backup))
            {
                await TestCluster.WaitAsync("the undo writes", async () => await shop.CountKeysAsync() > 1);
                killed.Kill();
                await killed.WaitForExitAsync();
                output.WriteLine($"The command was killed at {await shop.CountKeysAsync()} keys.");
                Assert.Null(await shop.ReadNodeAsync(Nodes - 1));
            }

            // The command uses the first member. It finds that one dead in each further store.
            var undo = await StartUndoAsync(cluster, backup);
            await TestCluster.WaitAsync("registers return", async () => await shop.HasRegisterAsync(0));
            await victim.KillAsync();
            Assert.False(undo.HasExited, "the member was killed too late");
            Assert.Contains("The undo is complete", await RunAsync(undo), StringComparison.Ordinal);
            await AwaitWritesAsync(writers);
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }

        await shop.VerifyAsync();
        Assert.Contains(
            "There is nothing to write", await RunAsync(await StartUndoAsync(cluster, backup)),
                StringComparison.Ordinal);
        await Parallel.ForEachAsync(_ledger, async (write, _) => Assert.True(
            await write.Client.ReadAsync(witness, write.Name) == write.Name,
            $"{write.Client.Api} has lost {write.Name}"));
        output.WriteLine($"The ledger has {_ledger.Count} writes.");
    }

    private static async Task<Process> StartAsync(params string[] words) => Process.Start(
        new ProcessStartInfo(await SynodExecutable.PathAsync(), words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;

    private async Task<string> RunAsync(Process command)
    {
        using (command)
        {
            try
            {
                var text = string.Concat(await Task.WhenAll(
                    command.StandardOutput.ReadToEndAsync(), command.StandardError.ReadToEndAsync())
                    .WaitAsync(TestCluster.Patience));
                await command.WaitForExitAsync();
                output.WriteLine(text);
                Assert.Equal(0, command.ExitCode);
                return text;
            }
            finally
            {
                command.Kill();
            }
        }
    }

    private Task<Process> StartUndoAsync(TestCluster cluster, string backup) => StartAsync(
    [
        "undo", backup, "--prefix", "shop/", "--bucket", $"{S3Cluster.Bucket}/shop/", "--zookeeper", "/shop", "--yes",
        "--endpoints", cluster.Endpoints,
        .. new[] { "redis", "s3", "zookeeper" }.Select(api =>
            $"--{api}-endpoints={string.Join(',', cluster.Nodes.Select(node => _clients.AddressOf(node, api)))}"),
    ]);

    private async Task WriteAsync(ApiClient client, NodeUnderTest node, CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            try
            {
                await client.WriteAsync(node, $"shop-{number}", $"shop-{number}");
                _ledger.Enqueue((client, $"shop-{number}"));
            }
            catch (Exception e) when (NuGetClients.IsTemporary(e) || e is Objects.Client.ObjectStoreException)
            {
                output.WriteLine($"{client.Api}: {e.Message}");
            }
            await Task.Delay(500, CancellationToken.None);
        }
    }

    /// <summary>Waits until the ledger has a further write of each protocol.</summary>
    private Task AwaitWritesAsync(Task writers)
    {
        var before = _ledger.Count;
        return TestCluster.WaitAsync("all protocols write", () =>
        {
            Assert.False(writers.IsCompleted, $"{writers.Exception}");
            return Task.FromResult(
                _ledger.Skip(before).DistinctBy(static each => each.Client.Api).Count() == _clients.All.Count);
        });
    }

    /// <summary>The application. It uses a member that is never killed.</summary>
    private sealed class Shop(
        EtcdClient etcd, ConnectionMultiplexer redis, Amazon.S3.AmazonS3Client s3, int treePort) : IDisposable
    {
        private static readonly ByteString s_first = ByteString.CopyFromUtf8("shop/");
        private static readonly ByteString s_end = ByteString.CopyFromUtf8("shop0");

        private IDatabase Redis => redis.GetDatabase();

        public static async Task<Shop> OpenAsync(NuGetClients clients, EtcdClient etcd, NodeUnderTest node) =>
            new(etcd, await clients.RedisAsync(node), clients.S3(node), clients.PortOf(node, "zookeeper"));

        public async Task FillAsync()
        {
            await s3.PutBucketAsync(S3Cluster.Bucket);
            await EachAsync(Keys, i => etcd.PutAsync(TestCluster.Put(NameOf(i), ValueOf(i)), default));
            await EachAsync(Hashes, i => Redis.HashSetAsync(NameOf(i), "field", ValueOf(i)));
            await EachAsync(Files, i => S3Cluster.PutAsync(s3, NameOf(i), Encoding.UTF8.GetBytes(ValueOf(i))));
            using var tree = await ZooKeeperSession.OpenAsync(treePort);
            await tree.CreateAsync("/shop", "");
            for (var i = 0; i < Nodes; i++)
            {
                await tree.CreateAsync($"/{NameOf(i)}", ValueOf(i));
            }
        }

        public async Task DeleteAsync()
        {
            await etcd.DeleteRangeAsync(new DeleteRangeRequest { Key = s_first, RangeEnd = s_end }, default);
            await EachAsync(Hashes, i => Redis.KeyDeleteAsync(NameOf(i)));
            await EachAsync(Files, i => s3.DeleteObjectAsync(S3Cluster.Bucket, NameOf(i)));
            using var tree = await ZooKeeperSession.OpenAsync(treePort);
            for (var i = 0; i < Nodes; i++)
            {
                await tree.DeleteAsync($"/{NameOf(i)}");
            }
        }

        public async Task RewriteAsync()
        {
            await etcd.PutAsync(TestCluster.Put(NameOf(Rewritten), "new"), default);
            await Redis.HashSetAsync(NameOf(Rewritten), "field", "new");
            await S3Cluster.PutAsync(s3, NameOf(Rewritten), "new"u8.ToArray());
            using var tree = await ZooKeeperSession.OpenAsync(treePort);
            await tree.CreateAsync($"/{NameOf(Rewritten)}", "new");
        }

        public async Task<long> CountKeysAsync() =>
            (await etcd.RangeAsync(new() { Key = s_first, RangeEnd = s_end, CountOnly = true }, default)).Count;

        public Task<bool> HasRegisterAsync(int number) => Redis.KeyExistsAsync(NameOf(number));

        public async Task<string?> ReadNodeAsync(int number)
        {
            using var tree = await ZooKeeperSession.OpenAsync(treePort);
            return await tree.GetAsync($"/{NameOf(number)}");
        }

        public async Task VerifyAsync()
        {
            var keys = await etcd.RangeAsync(new() { Key = s_first, RangeEnd = s_end }, default);
            Assert.Equal(
                Enumerable.Range(0, Keys).Select(static i => (NameOf(i), Expected(i))),
                keys.Kvs.Select(static pair => (pair.Key.ToStringUtf8(), pair.Value.ToStringUtf8())));
            Assert.All(keys.Kvs, static pair => Assert.Equal(1, pair.Version));
            await EachAsync(Hashes, async i => Assert.Equal(Expected(i), await Redis.HashGetAsync(NameOf(i), "field")));
            await EachAsync(Files, async i =>
                Assert.Equal(Encoding.UTF8.GetBytes(Expected(i)), await S3Cluster.GetAsync(s3, NameOf(i))));
            using var tree = await ZooKeeperSession.OpenAsync(treePort);
            for (var i = 0; i < Nodes; i++)
            {
                Assert.Equal(Expected(i), await tree.GetAsync($"/{NameOf(i)}"));
            }
        }

        public void Dispose()
        {
            etcd.Dispose();
            redis.Dispose();
            s3.Dispose();
        }

        private static string NameOf(int number) => $"shop/{number:d5}";

        /// <summary>Some values are long enough for a file, a chunk or a patch.</summary>
        private static string ValueOf(int number) => $"value {number}".PadRight(number % 100 == 0 ? 10_000 : 0, '.');

        private static string Expected(int number) => number == Rewritten ? "new" : ValueOf(number);

        private static Task EachAsync(int count, Func<int, Task> call) => Parallel.ForAsync(
            0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (i, _) => await call(i));
    }
}

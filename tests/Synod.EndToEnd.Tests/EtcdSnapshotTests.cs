using System.Globalization;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>Moving a store from etcd to Synod and back with saved snapshots, using the real programs.</summary>
[SupportedOSPlatform("linux")]
public sealed class EtcdSnapshotTests(ITestOutputHelper output)
{
    private const int OperationsPerRequest = 100;

    [Claim("4", "5")]
    [Fact]
    public async Task A_store_moves_from_etcd_to_Synod_and_back_with_keys_revisions_and_leases()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var node = cluster.Nodes[0];
        var first = Path.Combine(cluster.TemporaryDirectory, "first");
        string before;
        await using (var etcd = await EtcdUnderTest.StartAsync())
        {
            await WriteAsync(etcd.Url, 6000);
            await RunAsync(etcd.Url, "compact", "20");
            before = await ContentsAsync(etcd.Url);
            await SaveAndCheckAsync(etcd.Url, first);
        }
        await RestoreAsync(cluster, node, first);
        Assert.Equal(before, await ContentsAsync(node.ClientUrl));
        // Writes go on, so that what is saved next is older than the last compaction in part.
        await WriteAsync(node.ClientUrl, 500);
        var between = await ContentsAsync(node.ClientUrl);
        var second = Path.Combine(cluster.TemporaryDirectory, "second");
        await SaveAndCheckAsync(node.ClientUrl, second);
        await using var again = await EtcdUnderTest.StartAsync(second);
        Assert.Equal(between, await ContentsAsync(again.Url));
        // bbolt reorganizes the file that Synod laid out.
        await RunAsync(again.Url, "del", "", "--from-key");
        await RunAsync(again.Url, "defrag");
        await RunAsync(again.Url, "put", "new", "life");
    }

    [Fact]
    public async Task An_empty_store_moves_both_ways()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        var saved = Path.Combine(cluster.TemporaryDirectory, "by-synod");
        await SaveAndCheckAsync(cluster.Nodes[0].ClientUrl, saved);
        await using var etcd = await EtcdUnderTest.StartAsync(saved);
        Assert.Equal(await ContentsAsync(cluster.Nodes[0].ClientUrl), await ContentsAsync(etcd.Url));
        var back = Path.Combine(cluster.TemporaryDirectory, "by-etcd");
        await SaveAndCheckAsync(etcd.Url, back);
        await RestoreAsync(cluster, cluster.Nodes[0], back);
        await RunAsync(cluster.Nodes[0].ClientUrl, "put", "new", "life");
    }

    [Fact]
    public async Task A_file_that_is_no_sound_snapshot_is_refused_with_its_cause()
    {
        await using var cluster = await TestCluster.StartAsync(output, 1);
        await cluster.PutEventuallyAsync("k", "v");
        var saved = Path.Combine(cluster.TemporaryDirectory, "saved");
        await SaveAndCheckAsync(cluster.Nodes[0].ClientUrl, saved);
        var bytes = await File.ReadAllBytesAsync(saved);
        byte[] changed = [.. bytes];
        changed[^100] ^= 1;
        await ExpectAsync(changed, "status", "does not match the hash at its end");
        await ExpectAsync([], "status", "it is empty");
        await ExpectAsync([0x1F, 0x8B, 8, 0], "status", "gunzip");
        await ExpectAsync(Encoding.UTF8.GetBytes("Snapshot saved at x"), "status", "its format is unknown");
        await ExpectAsync(bytes[..^4128], "status", "it is cut off");
        await ExpectAsync(bytes[..^32], "restore", "--skip-hash-check");
        // A copy of etcd's member/snap/db is such a file without a hash.
        var shown = await StatusAsync(bytes[..^32]);
        Assert.Equal(0, shown.ExitCode);
        Assert.Contains("missing", shown.Output, StringComparison.Ordinal);

        async Task ExpectAsync(byte[] contents, string command, string cause)
        {
            var result = command == "status" ? await StatusAsync(contents) : await RunOnAsync(contents, "restore");
            Assert.Equal(1, result.ExitCode);
            Assert.Contains(cause, result.Error, StringComparison.Ordinal);
        }

        Task<CommandResult> StatusAsync(byte[] contents) => RunOnAsync(contents, "status");

        async Task<CommandResult> RunOnAsync(byte[] contents, string command)
        {
            var file = Path.Combine(cluster.TemporaryDirectory, "other");
            await File.WriteAllBytesAsync(file, contents);
            string[] more = command == "restore"
                ? ["--name", "n1", "--data-dir", file + ".d", "--initial-cluster", cluster.InitialCluster] : [];
            return await RunningCommand.RunAsync(
                await SynodExecutable.PathAsync(), ["snapshot", command, file, .. more]);
        }
    }

    /// <summary>Saves with etcdctl, and has both programs look at the file as a backup script does.</summary>
    private static async Task SaveAndCheckAsync(string url, string file)
    {
        await RunAsync(url, "snapshot", "save", file);
        var byEtcdctl = await RunAsync("", "snapshot", "status", file, "-w", "json");
        var bySynod = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "snapshot", "status", file, "--json");
        Assert.True(bySynod.ExitCode == 0, bySynod.Everything);
        using var theirs = JsonDocument.Parse(byEtcdctl);
        using var ours = JsonDocument.Parse(bySynod.Output);
        Assert.Equal(
            theirs.RootElement.GetProperty("hash").GetUInt32(), ours.RootElement.GetProperty("hash").GetUInt32());
    }

    private static async Task RestoreAsync(TestCluster cluster, NodeUnderTest node, string file)
    {
        await node.KillAsync();
        node.Wipe();
        Directory.CreateDirectory(node.DataDirectory); // Open to others, as the usual mask makes it.
        var restored = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "snapshot", "restore", file, "--name", node.Name, "--data-dir",
            node.DataDirectory,
            "--initial-cluster", cluster.InitialCluster, "--bump-revision", "0");
        Assert.True(restored.ExitCode == 0, restored.Everything);
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(
                node.DataDirectory));
        Assert.All(Directory.EnumerateFiles(node.DataDirectory), name =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(name)));
        node.Start();
        await cluster.WaitUntilServingAsync(node);
    }

    /// <summary>Puts and deletions of binary keys, some with a lease, in requests of many operations.</summary>
    private static async Task WriteAsync(string url, int operations)
    {
        var random = new Random(operations);
        var leases = new long[3];
        for (var i = 0; i < leases.Length; i++)
        {
            leases[i] = operations * 1_000_000_007L + i;
            await RunAsync(url, "put", $"before lease {i}", "x");
            await PostAsync(
                url + "/v3/lease/grant", string.Create(CultureInfo.InvariantCulture, $$"""{"ID":"{{leases[i]}}","TTL":"5000"}"""));
        }
        for (var done = 0; done < operations; done += OperationsPerRequest)
        {
            var request = new TxnRequest();
            var keys = new HashSet<string>(StringComparer.Ordinal);
            while (request.Success.Count < OperationsPerRequest)
            {
                var key = new byte[random.Next(1, 4)];
                random.NextBytes(key);
                if (keys.Add(Convert.ToHexString(key)))
                {
                    request.Success.Add(random.Next(8) == 0
                        ? new RequestOp
                        {
                            RequestDeleteRange =
                            new DeleteRangeRequest { Key = ByteString.CopyFrom(key) }
                        }
                        : new RequestOp { RequestPut = PutOf(key) });
                }
            }
            await PostAsync(url + "/v3/kv/txn", JsonFormatter.Default.Format(request));
        }

        PutRequest PutOf(byte[] key)
        {
            var value = new byte[random.Next(40) == 0 ? 9000 : random.Next(40)];
            random.NextBytes(value);
            return new PutRequest
            {
                Key = ByteString.CopyFrom(key),
                Value = ByteString.CopyFrom(value),
                Lease = random.Next(10) == 0 ? leases[random.Next(leases.Length)] : 0,
            };
        }
    }

    private static async Task PostAsync(string url, string json)
    {
        using var http = new HttpClient();
        using var body = new StringContent(json);
        using var answer = await http.PostAsync(new Uri(url), body);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>All that clients can see: revision, keys with their numbers, and the leases with their keys.</summary>
    private static async Task<string> ContentsAsync(string url)
    {
        using var all = JsonDocument.Parse(await RunAsync(url, "get", "", "--prefix", "-w", "json"));
        var text = new StringBuilder().AppendLine(
            all.RootElement.GetProperty("header").GetProperty("revision").GetRawText());
        if (all.RootElement.TryGetProperty("kvs", out var keys))
        {
            text.AppendLine(keys.GetRawText());
        }
        using var list = JsonDocument.Parse(await RunAsync(url, "lease", "list", "-w", "json"));
        var leases = list.RootElement.TryGetProperty("leases", out var found) ? found.EnumerateArray().ToArray() : [];
        foreach (var id in leases.Select(lease => lease.GetProperty("id").GetInt64()).Order())
        {
            using var one = JsonDocument.Parse(await RunAsync(
                url, "lease", "timetolive", id.ToString("x", CultureInfo.InvariantCulture), "--keys", "-w", "json"));
            string[] attached = one.RootElement.TryGetProperty("keys", out var named)
                && named.ValueKind == JsonValueKind.Array
                ? [.. named.EnumerateArray().Select(key => key.GetString()!).Order(StringComparer.Ordinal)] : [];
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"{id} {one.RootElement.GetProperty("granted-ttl")} {string.Join(' ', attached)}");
        }
        return text.ToString();
    }

    private static async Task<string> RunAsync(string url, params string[] arguments)
    {
        var result = await RunningCommand.EtcdctlAsync(url, arguments);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output;
    }
}

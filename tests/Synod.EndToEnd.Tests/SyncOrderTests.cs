using System.IO.Enumeration;
using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// The order of a real node's writes, syncs and renames. The simulator replaces the code that makes these calls.
/// </summary>
public sealed class SyncOrderTests(ITestOutputHelper output)
{
    private const string Write = "1 pwrite64(7</d/f.new>, \"\"..., 9, 0) = 9";
    private const string Sync = "1 fdatasync(7</d/f.new>) = 0";
    private const string Rename = "1 rename(\"/d/f.new\", \"/d/f\") = 0";
    private const string SyncDirectory = "1 fsync(8</d>) = 0";

    /// <summary>The test must see a rename of each kind of file.</summary>
    private static readonly string[] RenamedFiles =
    [
        "identity", "journal-0*", "journal-mark", "snapshot-*", "values-0*", "s3-registers/journal-0*", "chunks/*",
    ];

    [Fact]
    [Trait("Category", "System")]
    public async Task A_file_is_synced_before_its_rename_and_its_name_before_any_later_work()
    {
        var file = Path.GetTempFileName();
        try
        {
            var directory = await RunNodeAsync(file);

            var calls = FileCallTrace.Read(File.ReadLines(file), directory);
            Assert.Empty(RenameJudge.Judge(calls));
            var renamed = calls.Where(static call => call.Kind == FileCallKind.Rename)
                .Select(call => Path.GetRelativePath(directory, call.NewPath)).Distinct().ToList();
            output.WriteLine(string.Join(' ', renamed));
            Assert.All(RenamedFiles, pattern =>
                Assert.Contains(renamed, name => FileSystemName.MatchesSimpleExpression(pattern, name)));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData(null, Write, Sync, Rename, SyncDirectory)]
    [InlineData("without a sync", Write, Sync, Write, Rename, SyncDirectory)]
    [InlineData("without a sync", Write, "1 fdatasync(7</d/f.new>) = -1 EIO", Rename, SyncDirectory)]
    [InlineData(
        "without a sync", "2 fdatasync(7</d/f.new> <unfinished ...>", Write, "2 <... fdatasync resumed>) = 0", Rename,
        SyncDirectory)]
    [InlineData("never synced", Write, Sync, SyncDirectory, Rename)]
    [InlineData("precedes", Write, Sync, Rename, "1 unlink(\"/d/older\") = 0", SyncDirectory)]
    [InlineData("precedes", Write, Sync, Rename, "2 pwrite64(9</d/f>, \"\"..., 9, 0) = 9", SyncDirectory)]
    public void The_judge_finds_each_wrong_order(string? violation, params string[] trace)
    {
        var violations = RenameJudge.Judge(FileCallTrace.Read(trace, "/d"));

        Assert.Equal(violation is null ? 0 : 1, violations.Count);
        Assert.All(violations, found => Assert.Contains(violation!, found, StringComparison.Ordinal));
    }

    /// <summary>Founds a node, fills all its stores, and starts it again. Returns its data directory.</summary>
    private async Task<string> RunNodeAsync(string traceFile)
    {
        var s3 = $"http://127.0.0.1:{TestPorts.Take()}";
        string[] flags = [.. FiledValues.Flags, "--listen-s3-urls", s3];
        var small = FiledValues.Small(NodePlace.Here);
        var traced = small with { Launcher = [.. FileCallTrace.Launcher(traceFile), .. small.Launcher] };
        await using var cluster = await TestCluster.StartAsync(output, [traced], static _ => Task.CompletedTask, flags);
        var node = cluster.Nodes[0];
        await FiledValues.WriteAsync(cluster, node);
        await PutAsync($"{s3}/bucket", 0);
        await PutAsync($"{s3}/bucket/short", 10_000);
        await PutAsync($"{s3}/bucket/long", 3 << 20);
        // A killed process could end between a rename and its sync.
        Assert.Equal(0, await node.TerminateAsync());
        node.Start(flags);
        await cluster.WaitUntilServingAsync(node);
        Assert.Equal(0, await node.TerminateAsync());
        return node.DataDirectory;
    }

    private static async Task PutAsync(string url, int bytes)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await TestCluster.WaitAsync($"{url} is stored", async () =>
        {
            using var content = new ByteArrayContent(S3.S3Cluster.Content(bytes, bytes));
            using var answer = await http.PutAsync(new Uri(url), content);
            return answer.IsSuccessStatusCode;
        });
    }
}

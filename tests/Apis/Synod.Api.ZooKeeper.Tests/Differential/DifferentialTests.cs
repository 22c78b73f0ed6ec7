using System.Globalization;
using System.IO.Compression;
using Synod.Api.ZooKeeper.Import;
using Synod.Hosting.Backup;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper.Tests.Differential;

/// <summary>
/// Debian's ZooKeeper is the reference. One test has all steps, because each start of it is expensive.
/// </summary>
[Trait("Category", "System")]
public sealed class DifferentialTests(ServerUnderTest server, ITestOutputHelper output) : IClassFixture<ServerUnderTest>
{
    [Claim("26")]
    [Fact]
    public async Task Random_requests_get_the_replies_and_events_of_ZooKeeper_and_its_files_are_imported()
    {
        await using var reference = await ReferenceServer.StartAsync(server.Directory);
        await CompareAsync(reference.Port, Read("SYNOD_FIRST", 1), 2000 * Read("SYNOD_LENGTH", 1));
        using var client = await RawClient.OpenAsync(reference.Port);
        await client.RunAsync(Call.Create("/lock", CreateMode.Ephemeral), Call.Create("/queue"));
        await client.RunAsync(Call.Create("/queue/", CreateMode.Sequential), Call.Delete("/queue/0000000000"));
        var expected = await DumpAsync(client, "/");
        await reference.KillAsync();

        await using var imported = new ServerUnderTest();
        var summary = ZooKeeperFiles.Import([reference.DataDirectory], imported.Options, skippedZxids: 1000);
        await imported.InitializeAsync();
        using var later = new RawClient(imported.Port);
        await later.HandshakeAsync(seen: summary.Zxid);
        Assert.Equal(expected, await DumpAsync(later, "/"));
        Assert.Equal("/queue/0000000001", (await later.RunAsync(Call.Create("/queue/", CreateMode.Sequential))).Text);
        using var resumed = new RawClient(imported.Port);
        await resumed.HandshakeAsync(client.Session, []);
        Assert.Equal(0, resumed.Session);
        CheckFiles(Path.Combine(reference.DataDirectory, "version-2"));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("no snapshot")]
    [InlineData("no log")]
    [InlineData("half a snapshot")]
    public async Task The_import_has_the_tree_that_ZooKeeper_starts_with(string state)
    {
        await using var imported = new ServerUnderTest();
        await using var writer = await ReferenceServer.StartAsync(imported.Directory, "snapCount=20");
        using var client = await RawClient.OpenAsync(writer.Port);
        for (var number = 0; number < 100; number++)
        {
            await client.RunAsync(Call.Create($"/{number}"), Call.Create($"/{number / 3}/", CreateMode.Sequential));
        }
        await writer.KillAsync();
        var files = new DirectoryInfo(Path.Combine(writer.DataDirectory, "version-2"));
        if (state == "half a snapshot")
        {
            using var last = files.GetFiles("snapshot.*")
                .MaxBy(static file => Convert.ToInt64(file.Extension[1..], 16))!.OpenWrite();
            last.SetLength(last.Length / 2);
        }
        else
        {
            Array.ForEach(files.GetFiles($"{state[3..]}.*"), static file => file.Delete());
        }

        ZooKeeperFiles.Import([writer.DataDirectory], imported.Options, 1000, allowsMissingWrites: state == "no log");
        await imported.InitializeAsync();
        await using var reader = await ReferenceServer.StartAsync(imported.Directory, "snapshot.trust.empty=true");
        using RawClient theirs = await RawClient.OpenAsync(reader.Port), ours = await imported.OpenAsync();
        Assert.Equal(await DumpAsync(theirs, "/"), await DumpAsync(ours, "/"));
    }

    /// <summary>Every snapshot, and none, leads to the same tree. Damage or a missing log is noticed.</summary>
    private static void CheckFiles(string directory)
    {
        var sum = ReadFiles().EffectSum;
        foreach (var snapshot in Sorted("snapshot.*").Skip(1).Reverse())
        {
            File.WriteAllBytes(snapshot, File.ReadAllBytes(snapshot)[..(int)(new FileInfo(snapshot).Length / 2)]);
            Assert.Equal(sum, ReadFiles().EffectSum);
            File.Delete(snapshot);
            Assert.Equal(sum, ReadFiles().EffectSum);
        }
        var (first, logs) = (Sorted("snapshot.*").Single(), Sorted("log.*"));
        Assert.Contains("checksum is wrong", RefusalAfter(first, 100), StringComparison.Ordinal);
        Assert.Contains("is damaged", RefusalAfter(logs[1], 40), StringComparison.Ordinal);
        using (var packed = new GZipStream(File.Create($"{first}.gz"), CompressionMode.Compress))
        {
            packed.Write(File.ReadAllBytes(first));
        }
        File.Delete(first);
        Assert.Equal(sum, ReadFiles().EffectSum);
        File.Delete($"{first}.gz");
        Assert.Equal(sum, ReadFiles().EffectSum);
        File.Delete(logs[1]);
        Assert.Contains("are missing", Assert.Throws<BackupException>(ReadFiles).Message, StringComparison.Ordinal);

        TreeState ReadFiles() => ZooKeeperFiles.Read([directory], []);

        string[] Sorted(string pattern) =>
            [.. Directory.GetFiles(directory, pattern)
                .OrderBy(static path => Convert.ToInt64(path.Split('.')[^1], 16))];

        string RefusalAfter(string path, int damagedAt)
        {
            var bytes = File.ReadAllBytes(path);
            File.WriteAllBytes(
                path, [.. bytes[..damagedAt], (byte)(bytes[damagedAt] ^ 1), .. bytes[(damagedAt + 1)..]]);
            var refusal = Assert.Throws<BackupException>(ReadFiles).Message;
            File.WriteAllBytes(path, bytes);
            return refusal;
        }
    }

    private static async Task<List<string>> DumpAsync(RawClient client, string path)
    {
        List<string> lines = [];
        foreach (var call in new[] { Call.Exists(path), Call.Get(path), new(OpCode.GetAcl, path) })
        {
            var reply = await client.CallAsync(call);
            lines.Add($"{call} {reply.Error} {Convert.ToHexString(reply.Body)}");
        }
        foreach (var name in (await client.CallAsync(Call.Children(path))).Names)
        {
            lines.AddRange(await DumpAsync(client, $"{path.TrimEnd('/')}/{name}"));
        }
        return lines;
    }

    private static int Read(string variable, int otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private async Task CompareAsync(int referencePort, int seed, int steps)
    {
        using ComparedServer theirs = new(referencePort), ours = new(server.Port);
        var random = new Random(seed);
        var (calls, history) = (new RandomCalls(random), new Queue<string>());
        Call[] refused = [new((OpCode)999), new(OpCode.Auth, 0, "unknown", ""), new(OpCode.Sasl, "")];
        var results = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var step = 1; step <= steps; step++)
        {
            var (client, seenAt) = (random.Next(ComparedServer.Clients), Math.Max(0, step - random.Next(1, 50)));
            var call = random.Next(400) switch
            {
                < 3 => new Call(OpCode.CloseSession),
                3 => refused[random.Next(refused.Length)],
                _ => calls.Next(hasPersistentWatches: client == 0),
            };
            var both = await Task.WhenAll(theirs.RunAsync(client, For(theirs)), ours.RunAsync(client, For(ours)));
            var ((expected, reply), actual) = (both[0], both[1].Text);
            history.Enqueue($"{step}: client {client}: {call} -> {expected.ReplaceLineEndings(" ")}");
            _ = history.Count > 20 && history.TryDequeue(out _);
            Assert.True(expected == actual, $"seed {seed}:\n{string.Join('\n', history)}\nbut Synod: {actual}");
            calls.Created.AddRange(call.Op.IsCreate() && reply!.Error == ErrorCode.Ok ? [reply.Text!] : []);
            results[$"{call.Op} {reply!.Error}"] = results.GetValueOrDefault($"{call.Op} {reply.Error}") + 1;

            Call For(ComparedServer each) =>
                call.Op == OpCode.SetWatches ? call with { Fields = [each.Zxids[seenAt], .. call.Fields[1..]] } : call;
        }
        output.WriteLine(string.Join(", ", results));
    }
}

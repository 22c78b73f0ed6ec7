using System.Text;
using Synod.Api.Redis.Import;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Import;

/// <summary>Compares the import of random files with what a real Redis loads from them.</summary>
[Trait("Category", "System")]
public sealed class DifferentialDumpTests(RealRedis target) : IClassFixture<RealRedis>, IDisposable
{
    private const int CommandsPerPart = 400;
    private const string Single = "appendonly.aof";
    private const string Several = "appendonlydir";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("synod-dumps-");

    public static TheoryData<int> Seeds(int first, int count) => [.. Enumerable.Range(first, count)];

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Seeds), 0, 4)]
    public void The_import_has_or_names_every_key_that_Redis_loads(int seed) => Run(seed);

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Seeds), 4, 100)]
    public void The_import_agrees_with_Redis_for_many_seeds(int seed) => Run(seed);

    private static void Send(RespClient client, IReadOnlyList<string[]> commands)
    {
        client.Send([.. commands.SelectMany(RespClient.Encode)]);
        Assert.All(commands, _ => client.Read());
    }

    /// <summary>The content of each key, by the beginning of the line that would name it as an omission.</summary>
    private static SortedDictionary<string, string> ContentOf(RespClient client)
    {
        const string Script = """
            local read = { string = { 'GET' }, list = { 'LRANGE', 0, -1 }, zset = { 'ZRANGE', 0, -1, 'WITHSCORES' },
              set = { 'SMEMBERS' }, hash = { 'HKEYS' }, stream = { 'XLEN' } }
            local kind = redis.call('TYPE', KEYS[1]).ok
            local value = redis.call(read[kind][1], KEYS[1], unpack(read[kind], 2))
            if kind == 'set' or kind == 'hash' then table.sort(value) end
            if kind == 'hash' then value = { value, redis.call('HMGET', KEYS[1], unpack(value)) } end
            return { kind, value, redis.call('PEXPIRETIME', KEYS[1]) }
            """;
        var content = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var database in new[] { 0, 15 })
        {
            client.Ask($"SELECT {database}");
            foreach (var key in client.Ask("KEYS *").Trim('[', ']').Split(", ", StringSplitOptions.RemoveEmptyEntries))
            {
                content[$"database {database}, key {key}"] = client.Ask("EVAL", Script, "1", key.Trim('"'));
            }
        }
        Assert.All(content.Values, static value => Assert.StartsWith("[", value, StringComparison.Ordinal));
        return content;
    }

    private void Run(int seed)
    {
        var (random, hasPreamble, hasUnsupported) = (new Random(seed), seed % 2 == 0, seed % 4 >= 2);
        var commands = new RandomCommands(random, hasUnsupported);
        var written = _root.CreateSubdirectory("written").FullName;
        using (var redis = RedisOnFiles.TryStart(
            written, $"--appendonly yes --rdbchecksum no --aof-use-rdb-preamble {(hasPreamble ? "yes" : "no")}")!)
        {
            Send(redis.Client, [.. commands.Next(CommandsPerPart), ["BGREWRITEAOF"]]);
            while (!redis.Client.Ask("INFO persistence").Contains(
                "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0", StringComparison.Ordinal))
            {
                Thread.Yield();
            }
            Send(redis.Client, [.. commands.Next(CommandsPerPart), ["SAVE"]]);
        }
        var parts = Directory.GetFiles(Path.Combine(written, Several)).Order(StringComparer.Ordinal)
            .Select(path => (Name: Path.GetRelativePath(written, path), Bytes: Aged(path))).ToArray();
        var (first, rest, manifest) = (parts[0], parts[1], parts[2]);
        var snapshot = Aged(Path.Combine(written, "dump.rdb"));

        Compare("dump.rdb", allowsOmissions: hasUnsupported, ("dump.rdb", snapshot));
        Compare("dump.rdb", hasUnsupported, ("dump.rdb", Cut(snapshot)));
        Compare(Several, hasUnsupported, parts);
        Compare(Single, hasUnsupported, (Single, [.. first.Bytes, .. rest.Bytes]));
        Compare(Single, hasUnsupported, (Single, Cut([.. first.Bytes, .. rest.Bytes])));
        Compare(Several, hasUnsupported, (first.Name, first.Bytes[..^1]), rest, manifest);
        for (var i = 0; i < 3; i++)
        {
            Compare(Several, hasUnsupported, first, (rest.Name, Cut(rest.Bytes)), manifest);
        }

        byte[] Cut(byte[] bytes) => bytes[..random.Next("VALKEY0".Length, bytes.Length)];

        static byte[] Aged(string path) => RandomCommands.Age(File.ReadAllBytes(path));
    }

    private void Compare(string imported, bool allowsOmissions, params (string Name, byte[] Bytes)[] files)
    {
        var directory = _root.CreateSubdirectory(Path.GetRandomFileName()).FullName;
        foreach (var (name, bytes) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(directory, name))!);
            File.WriteAllBytes(Path.Combine(directory, name), bytes);
        }

        // The import comes first, because Redis repairs a cut file.
        RedisDump? dump = null;
        Assert.True(RedisDump.IsDump(Path.Combine(directory, imported)));
        var refusal = Record.Exception(() => dump = RedisDump.Read(Path.Combine(directory, imported)));
        using var redis = RedisOnFiles.TryStart(directory, imported == "dump.rdb" ? "" : "--appendonly yes");
        if (redis is null)
        {
            Assert.IsType<InvalidDataException>(refusal);
            return;
        }
        Assert.Null(refusal);
        var expected = ContentOf(redis.Client);
        foreach (var omission in dump!.Omissions(DateTimeOffset.UtcNow))
        {
            Assert.True(allowsOmissions, omission);
            expected.Remove(omission.Split(':')[0]);
        }
        using var client = new RespClient(target.Port);
        Send(client, [["FLUSHALL"], .. dump.Keys(DateTimeOffset.UtcNow).SelectMany(static key => DumpedCommands.Of(key)
            .Select(static command => command.Select(Encoding.Latin1.GetString).ToArray())
            .Prepend(["SELECT", $"{key.Database}"]))]);
        Assert.Equal(string.Join('\n', expected), string.Join('\n', ContentOf(client)));
    }
}

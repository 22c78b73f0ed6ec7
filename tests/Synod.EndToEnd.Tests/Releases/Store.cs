namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Writes a name through a node, or looks for it. The result is whether that has succeeded.</summary>
internal sealed record Store(
    string Name, Func<NodeUnderTest, string, Task<bool>> Write, Func<NodeUnderTest, string, Task<bool>> Has)
{
    public static Store[] AllOf(AllStores clients) =>
    [
        new("keys",
            async (node, name) => (await RunningCommand.EtcdctlAsync(
                node.ClientUrl, "--command-timeout=5s", "put", name, "x")).ExitCode == 0,
            async (node, name) =>
                (await RunningCommand.EtcdctlAsync(node.ClientUrl, "get", name)).Output == $"{name}\nx\n"),
        new("registers",
            async (node, name) => await clients.RedisAsync(node, "set", name, "x", "ex", "3600") == "OK"
                && int.TryParse(await clients.RedisAsync(node, "ttl", name), out var left) && left > 3000,
            async (node, name) => int.Parse(await clients.RedisAsync(node, "ttl", name), null) is > 0 and <= 3600),
        new("objects",
            async (node, name) =>
                (await clients.S3Async(node, "PUT", $"bucket/{name}", ContentOf(name))).IsSuccessStatusCode,
            async (node, name) =>
                await (await clients.S3Async(node, "GET", $"bucket/{name}"))
                    .Content.ReadAsStringAsync() == ContentOf(name)),
        new("zodb",
            async (node, name) =>
            {
                await using var database = clients.Zodb(node, TestCluster.RequestTimeout);
                return await database.WriteAsync(notes =>
                {
                    notes.Lines.Add(name);
                    return Task.FromResult(true);
                });
            },
            async (node, name) =>
            {
                await using var database = clients.Zodb(node, TestCluster.Patience);
                return await database.ReadAsync(notes => Task.FromResult(notes.Lines.Contains(name)));
            }),
        .. clients.HasTree ? [TreeOf(clients)] : Array.Empty<Store>(),
    ];

    /// <summary>The names are fields of one long hash, so each write is a patch.</summary>
    public static Store PatchesOf(AllStores clients) => new("patches",
        async (node, name) => await clients.RedisAsync(node, "hset", "hash", name, name.PadLeft(500, '.')) == "1",
        async (node, name) => await clients.RedisAsync(node, "hget", "hash", name) == name.PadLeft(500, '.'));

    private static Store TreeOf(AllStores clients) => new("tree",
        async (node, name) =>
            (await clients.KazooAsync(node, $"zk.create('/{name}')", connectSeconds: 5)).ExitCode == 0,
        async (node, name) => (await clients.KazooAsync(node, $"zk.sync('/'); zk.get('/{name}')")).ExitCode == 0);

    /// <summary>Long enough to be stored in a chunk.</summary>
    private static string ContentOf(string name) => name.PadRight(100_000);
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Writes every kind of content that a server stores, and reads all of it as one text.</summary>
internal sealed class StoredContent(AllStores stores, TestCluster cluster)
{
    private const string Days = "8640000";
    private const string CompactedRevision = "10";

    /// <summary>The registers take a checkpoint after 64 MiB of changes.</summary>
    private const int LargeChanges = 70;

    private static readonly string[] s_registerReads =
    [
        "keys *", "getver text", "hgetall hash", "smembers set", "lrange list 0 -1", "zrange sorted 0 -1 withscores",
        "strlen large", "getver late", "exists deleted", "ttl text", "extend lock owner " + Days + "000",
    ];

    public async Task WriteAsync(NodeUnderTest node)
    {
        for (var i = 0; i < 120; i++)
        {
            await cluster.PutEventuallyAsync($"key/{i % 20}", $"value {i}", node);
        }
        var lease = (await EtcdctlAsync(node, $"lease grant {Days}")).Split(' ')[1];
        foreach (var words in (string[])[
            $"put leased yes --lease {lease}", "del key/1 --prefix", $"compact {CompactedRevision}", "user add root:first",
            "user grant-role root root", "user add reader:second", "role add keys",
            "role grant-permission keys read key/ --prefix", "user grant-role reader keys"])
        {
            await EtcdctlAsync(node, words);
        }

        // The later changes of the hash patch a value of the checkpoint. Patches hardly count toward a checkpoint.
        Assert.Equal("1", await stores.RedisAsync(node, "hset", "hash", "long", Lines(300)));
        for (var i = 0; i < LargeChanges; i++)
        {
            await stores.RedisAsync(node, "del", "large");
            Assert.Equal("1000001", await stores.RedisAsync(node, "setrange", "large", "1000000", "x"));
        }
        foreach (var words in (string[])[
            "set text one", "hset hash a 1 b 2", "sadd set a b", "rpush list a b a", "zadd sorted 1.5 a -2 b",
            $"set expiring soon ex {Days}", $"lock lock owner {Days}000", "set deleted x",
            "append large y", "del deleted", "append text two", "set removed x"])
        {
            Assert.DoesNotContain("ERR", await stores.RedisAsync(node, words.Split(' ')), StringComparison.Ordinal);
        }

        foreach (var bucket in (string[])["plain", "versioned", "empty"])
        {
            await S3Async(node, "PUT", bucket);
        }
        await S3Async(
            node, "PUT", "versioned?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        await S3Async(node, "PUT", "plain/small", "text", ("x-amz-meta-color", "red"), ("x-amz-tagging", "a=b"));
        await S3Async(node, "PUT", "plain/folder/");
        await S3Async(node, "PUT", "plain/chunks", Lines(300_000));
        await S3Async(node, "PUT", "versioned/twice", Lines(300));
        await S3Async(node, "PUT", "versioned/twice", "second");
        await S3Async(node, "DELETE", "versioned/twice");
        await CompleteAsync(node, "plain/parts", await BeginUploadAsync(node, "plain/parts"));
        await BeginUploadAsync(node, "plain/unfinished");

        for (var i = 0; i < 30; i++)
        {
            await AddNoteAsync(node, $"note {i}");
        }

        if (stores.HasTree)
        {
            // The transaction and the long values need format 5. The session stays open.
            Assert.Equal("OK", await stores.RedisAsync(node, "mset", "pair-a", "1", "pair-b", "2"));
            for (var i = 0; i < 5; i++)
            {
                await cluster.PutEventuallyAsync($"long/{i}", Lines(100 + i), node);
            }
            await KazooAsync(node, """
                from kazoo.security import make_digest_acl, READ_ACL_UNSAFE
                zk.create("/app/config", b"first", makepath=True)
                for i in range(120): zk.set("/app/config", b"value %d" % i)
                for i in range(3): zk.create("/app/queue/item-", b"", sequence=True, makepath=True)
                zk.delete("/app/queue/item-0000000001")
                zk.create("/app/guarded", b"text", [make_digest_acl("owner", "secret", all=True), *READ_ACL_UNSAFE])
                zk.create("/present", b"", ephemeral=True)
                """);
        }
    }

    public async Task WriteMoreAsync(NodeUnderTest node)
    {
        Assert.Equal("OK", await stores.RedisAsync(node, "set", "late", "yes"));
        Assert.Equal("1", await stores.RedisAsync(node, "hset", "hash", "late", "yes"));
        await S3Async(node, "PUT", "versioned/twice", "late");
        await S3Async(node, "PUT", "plain/late", Lines(20_000));
        await AddNoteAsync(node, "late");
        if (stores.HasTree)
        {
            await KazooAsync(node, "zk.create('/app/late', b'yes')");
        }
    }

    /// <summary>Frees a key whose value an absent member still has. The registers then have a horizon.</summary>
    public async Task RemoveRegisterByMajorityAsync(NodeUnderTest node)
    {
        var removedBefore = await RemovedAsync();
        Assert.Equal("1", await stores.RedisAsync(node, "del", "removed"));
        var filled = 0;
        while (await stores.RedisAsync(node, "setrange", $"filler{filled++}", "1000000", "x") == "1000001")
        {
            // A majority removes keys only if it needs the space.
        }
        await TestCluster.WaitAsync("the key is removed", async () => await RemovedAsync() > removedBefore);
        while (filled > 0)
        {
            await stores.RedisAsync(node, "del", $"filler{--filled}");
        }

        async Task<double> RemovedAsync() => (await Task.WhenAll(cluster.Nodes.Where(static each => each.IsRunning)
            .Select(each => cluster.MetricAsync(each, "synod_register_removed_total")))).Sum();
    }

    /// <param name="node">The node that answers.</param>
    /// <param name="withHistory">Whether to read the revision and older values, which a restore does not keep.</param>
    public async Task<string> ReadAsync(NodeUnderTest node, bool withHistory = true)
    {
        var text = new StringBuilder();
        string[] gets = ["get --from-key a", $"get --from-key a --rev {CompactedRevision}"];
        foreach (var words in withHistory ? gets : gets[..1])
        {
            var answer = JsonNode.Parse(await EtcdctlAsync(node, words + " -w json"))!;
            Add(words, $"{(withHistory ? answer["header"]!["revision"] : null)} {answer["kvs"]!.ToJsonString()}");
        }
        var lease = (await EtcdctlAsync(node, "lease list")).Split('\n')[1];
        var life = JsonNode.Parse(await EtcdctlAsync(node, $"lease timetolive {lease} --keys -w json"))!;
        Add("lease", $"{lease} {life["granted-ttl"]} {life["keys"]!.ToJsonString()}");
        Add("users", await EtcdctlAsync(node, "user list") + await EtcdctlAsync(node, "user get reader --detail"));

        foreach (var words in s_registerReads)
        {
            Add(words, await stores.RedisAsync(node, words.Split(' ')));
        }
        Add("days", $"{Math.Round(double.Parse(await stores.RedisAsync(node, "ttl", "expiring"), null) / 86400)}");

        foreach (var bucket in Elements(await S3Async(node, "GET", ""), "Bucket").Select(e => Child(e, "Name")))
        {
            Add(bucket, string.Join(' ', Elements(await S3Async(node, "GET", bucket + "?uploads"), "UploadId").Select(e => e.Value)));
            var listing = await S3Async(node, "GET", bucket + "?versions");
            Add("markers", string.Join(' ', Elements(listing, "DeleteMarker").Select(e => Child(e, "VersionId"))));
            foreach (var version in Elements(listing, "Version"))
            {
                var path = $"{bucket}/{Child(version, "Key")}?versionId={Child(version, "VersionId")}";
                using var answer = await stores.S3Async(node, "GET", path);
                var metadata = answer.Headers.Where(header => header.Key.StartsWith("x-amz-meta-", StringComparison.Ordinal));
                Add(path, $"{answer.StatusCode} {answer.Headers.ETag} {Child(version, "LastModified")} "
                    + $"{string.Join(' ', metadata.Select(header => $"{header.Key}={header.Value.Single()}"))} "
                    + Sum(await answer.Content.ReadAsByteArrayAsync()));
            }
        }
        Add("tags", string.Concat(Elements(await S3Async(node, "GET", "plain/small?tagging"), "Tag").Select(e => e.Value)));

        // The export has every transaction with its id.
        var directory = Directory.CreateTempSubdirectory("synod-export-");
        var file = Path.Combine(directory.FullName, "Data.fs");
        var export = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "objects", "export", file, "--endpoints", stores.ZeoAddressOf(node));
        Assert.True(export.ExitCode == 0, export.Everything);
        Add("zodb", Sum(await File.ReadAllBytesAsync(file)));
        directory.Delete(recursive: true);

        if (stores.HasTree)
        {
            Add("pair", await stores.RedisAsync(node, "mget", "pair-a", "pair-b"));
            Add("tree", await KazooAsync(node, """
                zk.add_auth("digest", "owner:secret")
                zk.sync("/")
                paths = ["/app"]
                for path in paths:
                    (data, stat), acls = zk.get(path), zk.get_acls(path)[0]
                    print(path, data, *stat, *[(acl.perms, acl.id.id) for acl in acls])
                    paths += [f"{path}/{child}" for child in sorted(zk.get_children(path))]
                """));
        }
        return text.ToString();

        void Add(string what, string answer) => text.Append(what).Append(": ").Append(answer.ReplaceLineEndings(" ")).Append('\n');
    }

    /// <summary>Numbers go on above the stored ones, an upload can be completed, and the passwords are still valid.</summary>
    public async Task AssertContinuesAsync(NodeUnderTest node)
    {
        var token = long.Parse(await stores.RedisAsync(node, "extend", "lock", "owner", Days), null);
        Assert.Equal("1", await stores.RedisAsync(node, "unlock", "lock", "owner"));
        Assert.InRange(long.Parse(await stores.RedisAsync(node, "lock", "lock", "next", Days), null), token + 1, long.MaxValue);

        await CompleteAsync(
            node, "plain/unfinished", Elements(await S3Async(node, "GET", "plain?uploads"), "UploadId").Single().Value);
        Assert.Equal(Lines(20_000), await S3Async(node, "GET", "plain/unfinished"));

        Assert.Equal(32, await AddNoteAsync(node, "new"));

        if (stores.HasTree)
        {
            Assert.Equal("/app/queue/item-0000000003 True", await KazooAsync(node, """
                path, stat = zk.create("/app/queue/item-", sequence=True, include_data=True)
                print(path, stat.czxid > zk.exists("/app/late").czxid)
                """));
        }

        await EtcdctlAsync(node, "auth enable");
        await EtcdctlAsync(node, "put key/0 new --user root:first");
        Assert.Equal("key/0\nnew", await EtcdctlAsync(node, "get key/0 --user reader:second"));
    }

    private static string Lines(int count) => string.Concat(Enumerable.Range(0, count).Select(i => $"line {i % 97}\n"));

    private static string Sum(byte[] bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{bytes.Length} bytes {Convert.ToHexString(SHA256.HashData(bytes))}");

    private static IEnumerable<XElement> Elements(string xml, string name) =>
        XDocument.Parse(xml).Descendants().Where(element => element.Name.LocalName == name);

    private static string Child(XElement parent, string name) => parent.Element(parent.Name.Namespace + name)!.Value;

    private static async Task<string> EtcdctlAsync(NodeUnderTest node, string words)
    {
        var result = await RunningCommand.EtcdctlAsync(node.ClientUrl, [.. words.Split(' '), "--command-timeout", "60s"]);
        Assert.True(result.ExitCode == 0, $"{words}: {result.Everything}");
        return result.Output.Trim();
    }

    private async Task<string> KazooAsync(NodeUnderTest node, string statements)
    {
        var result = await stores.KazooAsync(node, statements);
        Assert.True(result.ExitCode == 0, result.Everything);
        return result.Output.Trim();
    }

    private async Task<string> S3Async(
        NodeUnderTest node, string method, string path, string body = "", params (string, string)[] headers)
    {
        using var answer = await stores.S3Async(node, method, path, body, headers);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{method} {path}: {text}");
        return text;
    }

    private async Task<string> BeginUploadAsync(NodeUnderTest node, string path)
    {
        var id = Elements(await S3Async(node, "POST", path + "?uploads"), "UploadId").Single().Value;
        await S3Async(node, "PUT", $"{path}?partNumber=1&uploadId={id}", Lines(20_000));
        return id;
    }

    private async Task CompleteAsync(NodeUnderTest node, string path, string id)
    {
        var tag = Elements(await S3Async(node, "GET", $"{path}?uploadId={id}"), "ETag").Single().Value;
        await S3Async(node, "POST", $"{path}?uploadId={id}",
            $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part></CompleteMultipartUpload>");
    }

    private async Task<int> AddNoteAsync(NodeUnderTest node, string note)
    {
        await using var database = stores.Zodb(node, TestCluster.Patience);
        return await database.WriteAsync(notes =>
        {
            notes.Lines.Add(note);
            return Task.FromResult(notes.Lines.Count);
        });
    }
}

using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Simulation.Time;

namespace Synod.Simulation.Blobs;

/// <summary>
/// The only writer of one key: it puts, copies, uploads parts, lists, deletes, and abandons uploads. Each chunk is one
/// letter, so uploads often share chunks with each other and with garbage. The entity tag is the content.
/// </summary>
internal sealed class BlobClient(BlobWorld world, ObjectKey key, Chance chance)
{
    private const int Letters = 40;

    /// <summary>Contents whose writes have not been acknowledged. An absent object has the empty one.</summary>
    private readonly HashSet<string> _uncertain = [];
    private string _acknowledged = "";

    public ObjectKey Key => key;

    public int Commits { get; private set; }

    public int Failures { get; private set; }

    public int Completions { get; private set; }

    public static ChunkId IdOf(char letter) => ChunkId.Of([(byte)letter]);

    public static string PartsOf(ObjectRecord record) =>
        string.Concat(record.Multiparts.SelectMany(static upload => upload.Parts).Select(static part => part.ETag));

    public async Task RunAsync(BlobNode node)
    {
        for (var hasBucket = false; !world.Registers.ClientsRest; await ThinkAsync(node))
        {
            try
            {
                hasBucket = hasBucket
                    || await node.Catalog.UpdateBucketAsync(key.Bucket, _ => BlobWorld.Bucket) != null;
                var record = chance.OneIn(4) ? await FindInListingAsync(node) : await node.Catalog.ReadAsync(key);
                Judge(record?.Current?.ETag ?? "");
                await (chance.OneIn(4) ? DeleteAsync(node) : chance.OneIn(4) ? PutPartsAsync(node) : PutAsync(node));
                await JudgeCopiesAsync(node, key);
                await JudgeCopiesAsync(node, chance.Pick(world.Clients).Key);
            }
            catch (BlobException)
            {
                Failures++;
            }
        }
    }

    /// <summary>Reads the whole object, and adds its open parts. A last write may still run.</summary>
    public async Task<string> ReadBackAsync(BlobNode node)
    {
        HashSet<string> before = [_acknowledged, .. _uncertain];
        var (record, content) = (await node.Catalog.ReadAsync(key), "");
        foreach (var id in record.Current is { } version ? await ChunksOfAsync(node, key, version) : [])
        {
            content += (char)(await node.ReadAsync(id)).Span[0];
        }
        if (!before.Contains(content))
        {
            Judge(content);
        }
        return content + PartsOf(record);
    }

    private static async Task<List<ChunkId>> ChunksOfAsync(BlobNode node, ObjectKey owner, ObjectVersion version)
    {
        List<ChunkId> chunks = [];
        foreach (var extent in version.Extents)
        {
            chunks.AddRange(await node.ChunksOfAsync(owner, extent.Blob));
        }
        return chunks;
    }

    private async Task<ObjectRecord?> FindInListingAsync(BlobNode node)
    {
        ObjectRecord? found = null;
        await foreach (var (name, record) in node.Catalog.ListAsync(
            BlobWorld.Bucket, "", "", "", static each => each.Current is not null))
        {
            found = name == key.Name ? record : found;
        }
        return found;
    }

    /// <summary>This listing reads only the keys that the node's own copy has marked.</summary>
    private async Task JudgeOpenUploadAsync(BlobNode node)
    {
        var isListed = false;
        await foreach (var (name, _) in node.Catalog.ListMultipartsAsync(BlobWorld.Bucket, key.Name, "", ""))
        {
            isListed |= name == key.Name;
        }
        if (!isListed)
        {
            world.Registers.Verdicts.Add("objects", $"the open upload of {key.Name} is not listed");
        }
    }

    private void Judge(string content)
    {
        if (content != _acknowledged && !_uncertain.Contains(content))
        {
            world.Registers.Verdicts.Add(
                "objects", $"{key.Name} is '{content}', but '{_acknowledged}' was acknowledged");
        }
    }

    /// <summary>If two reads return the same blob, it was committed all the time between them.</summary>
    private async Task JudgeCopiesAsync(BlobNode node, ObjectKey judged)
    {
        if ((await node.Catalog.ReadAsync(judged)).Current is { } version
            && !version.ETag.Select(IdOf).All(world.IsOnQuorum)
            && (await node.Catalog.ReadAsync(judged)).IsCommitted(version.Extents[0].Blob))
        {
            world.Registers.Verdicts.Add("copies", $"a chunk of {judged.Name} ('{version.ETag}') is on no quorum");
        }
    }

    private Task ThinkAsync(BlobNode node) =>
        node.Actor.DelayAsync(TimeSpan.FromMilliseconds(chance.Between(1, chance.OneIn(10) ? 1000 : 20)));

    private async Task DeleteAsync(BlobNode node)
    {
        _uncertain.Add("");
        await node.Catalog.UpdateAsync(key, static record => record.WithoutVersion(ObjectVersion.NullId));
        _acknowledged = "";
    }

    /// <summary>A new upload replaces a forgotten one. A part can be sent again, or stay unlisted.</summary>
    private async Task PutPartsAsync(BlobNode node)
    {
        var draft = new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch) { UploadId = $"{node.NewId()}" };
        await node.Catalog.UpdateAsync(key, record => record with { Multiparts = [new(draft, [])] });
        SortedDictionary<int, Part> parts = [];
        for (var left = chance.Between(1, 4); left > 0; left--)
        {
            using var upload = node.NewUpload(key);
            var letter = (char)('A' + chance.Below(Letters));
            await upload.AddAsync(new[] { (byte)letter });
            var part = new Part((int)chance.Between(1, 3), new(upload.Blob, 1), $"{letter}", draft.Modified);
            parts[part.Number] = part;
            await upload.CommitAsync(record => record.With(new Multipart(draft, [.. parts.Values])));
            await ThinkAsync(node);
        }
        await JudgeOpenUploadAsync(node);
        if (chance.OneIn(4))
        {
            await (chance.OneIn(2) ? Task.CompletedTask
                : node.Catalog.UpdateAsync(key, record => record.WithoutMultipart(draft.UploadId)));
            return;
        }
        var listed = parts.Values.Where((_, place) => place == 0 || !chance.OneIn(4)).ToList();
        var content = string.Concat(listed.Select(static part => part.ETag));
        _uncertain.Add(content);
        await node.Catalog.UpdateAsync(BlobWorld.Bucket, key.Name, (record, _) =>
            record.WithoutMultipart(draft.UploadId)
            .With(draft with { ETag = content, Extents = [.. listed.Select(static part => part.Extent)] }));
        _uncertain.Clear();
        (_acknowledged, Completions) = (content, Completions + 1);
    }

    private async Task PutAsync(BlobNode node)
    {
        using var upload = node.NewUpload(key);
        world.Uncommitted.Add(upload.Blob);
        var (source, content) = (chance.Pick(world.Clients).Key, "");
        IEnumerable<long>? sizes = null;
        if (chance.OneIn(3) && (await node.Catalog.ReadAsync(source)).Current is { } original)
        {
            var parts = await Task.WhenAll(original.Extents.Select(extent => node.ChunksOfAsync(source, extent.Blob)));
            await ThinkAsync(node);
            await upload.SharePartsAsync(parts);
            world.Uncommitted.UnionWith(upload.Blobs);
            content = original.ETag;
            sizes = original.Extents.Select(static extent => extent.Size);
        }
        for (var left = content.Length > 0 ? 0 : chance.Between(1, 4); left > 0; left--)
        {
            content += (char)('A' + chance.Below(Letters));
            await upload.AddAsync(new[] { (byte)content[^1] });
            await ThinkAsync(node);
        }
        if (!chance.OneIn(8))
        {
            var version = new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch) { ETag = content };
            _uncertain.Add(content);
            world.Uncommitted.ExceptWith(upload.Blobs);
            var extents = upload.Blobs.Zip(sizes ?? [content.Length], static (blob, size) => new Extent(blob, size));
            await upload.CommitAsync(r => r.With(version with { Extents = [.. extents] }));
            _uncertain.Clear();
            (_acknowledged, Commits) = (content, Commits + 1);
        }
    }
}

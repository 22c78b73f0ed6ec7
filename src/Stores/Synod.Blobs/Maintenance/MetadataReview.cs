using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Registers.Copies;

namespace Synod.Blobs.Maintenance;

/// <summary>Why a list names a chunk. A higher number is a stronger reason. The numbers are on the wire.</summary>
internal enum ChunkUse : byte
{
    /// <summary>Its object is gone, but a download may still run.</summary>
    Deleted = 1,

    Uploading = 2,
    Committed = 3,
}

/// <summary>A blob whose chunks must stay.</summary>
internal sealed record ListedBlob(ObjectKey Owner, ulong Blob, IReadOnlyList<ChunkId> Chunks, ChunkUse Use)
{
    /// <summary>The object, as the log names it.</summary>
    public string Name => NameOf(Owner);

    public static string NameOf(ObjectKey key) =>
        $"{key.Bucket}/{string.Join('/', key.Name.Split('/').Select(Uri.EscapeDataString))}";
}

/// <summary>
/// The steps of a voter on the registers: it cancels ended uploads, applies lifecycle rules, and reads all lists.
/// Decision 0019 says why their order is safe.
/// </summary>
/// <remarks>
/// A <see cref="CopyWalk"/> keeps no order between the reads of different keys. So its results only show that something
/// stays as it is. Each removal rests on ordinary reads (decision 0045).
/// </remarks>
internal sealed class MetadataReview(BlobNode node)
{
    private static readonly TimeSpan RewriteBucketsEvery = TimeSpan.FromMinutes(10);

    private Dictionary<string, UnusedList> _unused = [];
    private (long LinksOpened, Instant Until)? _bucketsRewritten;
    private AbsentUploaders _absent = new(node);

    /// <summary>The bucket that the running review of the objects has read last.</summary>
    private Bucket? _bucket;

    /// <summary>A list that no object refers to any more.</summary>
    /// <param name="Since">When this node first saw that.</param>
    /// <param name="MayBeRead">Whether a download may still need its chunks.</param>
    private readonly record struct UnusedList(Instant Since, bool MayBeRead);

    /// <summary>Whether a write has failed for lack of space since the objects were last reviewed.</summary>
    public bool IsJournalFull { get; private set; }

    /// <summary>Whether this can be the first pass after a recovery, which must name all that is lost.</summary>
    public bool MayFollowRecovery => node.Members.Voters.Voters.Count == 1 && node.Counters.Passes == 0;

    public async Task ReviewObjectsAsync()
    {
        IsJournalFull = false;
        _bucket = null;
        _absent = new AbsentUploaders(node);
        await RewriteBucketsAsync();
        var expiry = new Expiry(node);
        var walk = new CopyWalk();
        await node.Registers.ForEachPageAsync(
            RegisterKeys.Objects, keys => ReviewObjectsAsync(keys, walk, expiry), walk);
    }

    /// <summary>Visits the blobs whose chunks must stay, and deletes the lists of the others.</summary>
    public async Task VisitListsAsync(Func<ListedBlob, Task> visit)
    {
        Dictionary<string, UnusedList> unused = [];
        var walk = new CopyWalk(); // The walk over the objects can be older than the listing of the disk.
        await node.Registers.ForEachPageAsync(
            RegisterKeys.Lists, keys => VisitListsAsync(keys, walk, unused, visit), walk);
        (_unused, node.FirstDownloads) = (unused, null);
    }

    /// <summary>
    /// Gives this node the buckets that it has missed, because reads do not. Otherwise a recovery from this node alone
    /// would take such a bucket for deleted, and collect all its objects.
    /// </summary>
    private async Task RewriteBucketsAsync()
    {
        var links = node.Calls.LinksOpened;
        if (_bucketsRewritten is { } last && last.LinksOpened == links && node.Actor.Now < last.Until)
        {
            return;
        }
        var until = node.Actor.Now + RewriteBucketsEvery;
        await node.Registers.ForEachPageAsync(
            RegisterKeys.Buckets, keys => WriteAllAsync(keys.Select(node.Registers.RewriteAsync)));
        _bucketsRewritten = IsJournalFull ? null : (links, until);
    }

    /// <summary>A full journal does not end the pass, because only its deletions can free the disk.</summary>
    private async Task WriteAllAsync(IEnumerable<Task> writes)
    {
        try
        {
            await Task.WhenAll(writes);
        }
        catch (BlobException e) when (e.Failure == BlobFailure.NoSpace)
        {
            IsJournalFull = true;
        }
    }

    private async Task ReviewObjectsAsync(string[] keys, CopyWalk walk, Expiry expiry)
    {
        foreach (var group in keys.Select(RegisterKeys.ParseObject).GroupBy(static key => key.Bucket))
        {
            if (_bucket?.Name != group.Key || group.Any(key => key.BucketId != _bucket.Id))
            {
                // The bucket is read after its objects were seen. So a bucket that is absent now was deleted.
                _bucket = await node.Catalog.ReadBucketAsync(group.Key);
            }
            await WriteAllAsync(group.Select(key => ReviewObjectAsync(_bucket, key, walk, expiry)));
        }
    }

    private async Task<ObjectRecord> ReadAsync(ObjectKey key, CopyWalk walk) =>
        RecordCodec.ReadObject((await node.Registers.ReadAsync(RegisterKeys.OfObject(key), walk)).Payload);

    private async Task ReviewObjectAsync(Bucket? bucket, ObjectKey key, CopyWalk walk, Expiry expiry)
    {
        var reviewed = await ReadAsync(key, walk);
        if (reviewed.Running.Count > 0 || key.BucketId != bucket?.Id)
        {
            await _absent.CheckAsync(reviewed.Running.Select(static upload => upload.Node));
            reviewed = await node.Catalog.UpdateAsync(key, record => key.BucketId == bucket?.Id
                ? record.Review(MayRun, node.Members.Voters, needsVote: !node.Placement.IsOn)
                : ObjectRecord.Empty);
        }
        if (key.BucketId == bucket?.Id)
        {
            await CancelEndedUploadsAsync(key, reviewed);
            await expiry.RunAsync(bucket, key, reviewed);
            if (MayFollowRecovery)
            {
                await NameIfUnlistedAsync(key, reviewed);
            }
        }
    }

    /// <summary>
    /// A member that is recovered alone can have an object, but only a part of its list of chunks, or none. The visit
    /// of the lists would then find nothing missing.
    /// </summary>
    private async Task NameIfUnlistedAsync(ObjectKey key, ObjectRecord record)
    {
        foreach (var extent in record.Versions.SelectMany(static version => version.Extents))
        {
            var list = await node.Registers.ReadAsync(RegisterKeys.OfList(key, extent.Blob));
            var chunks = list.Payload is { } payload ? RecordCodec.ReadList(payload).Count : 0;
            if ((long)chunks * ChunkId.ContentBytesMax < extent.Size
                && (await node.Catalog.ReadAsync(key)).IsCommitted(extent.Blob))
            {
                node.Environment.Warn($"{ListedBlob.NameOf(key)} lacks chunks, because their list is lost.");
                return;
            }
        }
    }

    /// <summary>
    /// A member without a vote reviews no objects, so a voter asks it which of its uploads still run.
    /// </summary>
    private async Task CancelEndedUploadsAsync(ObjectKey key, ObjectRecord seen)
    {
        foreach (var upload in seen.Running.Where(
            each => node.Placement.IsOn && !node.Members.Voters.IsVoter(each.Node) && node.Calls.Reaches(each.Node)))
        {
            var question = new ChunkPacket(ChunkMessage.FindUpload, new ChunkId(0, upload.Blob));
            if ((await node.Calls.CallAsync(upload.Node, question, static () => false)).Status == ChunkStatus.Missing)
            {
                await node.Catalog.UpdateAsync(key, record => record.WithoutUpload(upload.Blob));
            }
        }
    }

    /// <summary>A wrong guess about a peer loses no data, because a cancelled upload cannot be committed.</summary>
    private bool MayRun(RunningUpload upload) => upload.Node == node.Environment.Self
        ? node.Uploads.ContainsKey(upload.Blob)
        : !_absent.Contains(upload.Node);

    /// <summary>
    /// The walk can show an owner from before it named a blob. An ordinary read comes after the list was seen, so a
    /// blob that it lacks has left the owner.
    /// </summary>
    private async Task<ObjectRecord> ReadOwnerAsync(IGrouping<ObjectKey, ulong> blobs, CopyWalk walk)
    {
        var record = await ReadAsync(blobs.Key, walk);
        return blobs.All(record.IsCommitted) ? record : await node.Catalog.ReadAsync(blobs.Key);
    }

    private async Task VisitListsAsync(
        string[] keys, CopyWalk walk, Dictionary<string, UnusedList> unused, Func<ListedBlob, Task> visit)
    {
        var owners = keys.Select(RegisterKeys.ParseList).ToLookup(static list => list.Owner, static list => list.Blob);
        var records = owners.Select(static blobs => blobs.Key)
            .Zip(await Task.WhenAll(owners.Select(blobs => ReadOwnerAsync(blobs, walk)))).ToDictionary();

        // A list is complete if its blob was committed before the walk. A later commit needs no repair by this pass.
        var lists = await Task.WhenAll(keys.Select(key => node.Registers.ReadAsync(key, walk)));
        List<string> expired = [];
        foreach (var (key, list) in keys.Zip(lists))
        {
            var (owner, blob) = RegisterKeys.ParseList(key);
            var chunks = list.Payload is { } payload ? RecordCodec.ReadList(payload) : [];
            var use = records[owner].IsCommitted(blob) ? ChunkUse.Committed
                : records[owner].IsRunning(blob) ? ChunkUse.Uploading
                : ChunkUse.Deleted;
            if (use == ChunkUse.Deleted)
            {
                // The first pass does not wait on its own disk. Otherwise a node that restarts often would never free
                // it.
                var (since, mayBeRead) = unused[key] = _unused.GetValueOrDefault(
                    key, new(node.Actor.Now, node.Placement.IsOn || (node.FirstDownloads?.ContainsKey(owner) ?? true)));
                if (node.Actor.Now - since >= node.Options.CollectInterval)
                {
                    expired.Add(key);
                    continue;
                }
                chunks = mayBeRead ? chunks : [];
            }
            await visit(new ListedBlob(owner, blob, chunks, use));
        }
        await WriteAllAsync(expired.Select(key => node.Registers.WriteAsync(key, default)));
    }
}

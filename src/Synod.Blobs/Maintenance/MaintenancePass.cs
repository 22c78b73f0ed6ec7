using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Compares the disk of one node with the registers: copies what is missing or damaged, and deletes what no list names.
/// Decision 0019 says why the order of the steps is safe.
/// </summary>
internal sealed class MaintenancePass(BlobNode node)
{
    private const int RepairsInFlightMax = 2;

    /// <summary>One object at a time would leave a long link idle. The window of each peer limits the bytes.</summary>
    private const int ObjectsInRepairMax = 12;
    private const int WarningsMax = 10;

    private static readonly TimeSpan RewriteBucketsEvery = TimeSpan.FromMinutes(10);

    /// <summary>Damaged chunks not yet repaired. A pass reads few chunks, so it would not find them again.</summary>
    private readonly HashSet<ChunkId> _damaged = [];

    private readonly List<Task> _repairs = [];

    private Dictionary<string, UnusedList> _unused = [];
    private HashSet<ChunkId> _intact = [];
    private UInt128 _scrubbedUpTo = new(node.NewId(), 0);
    private Instant _scrubAt = new(long.MinValue);
    private long _missing;
    private int _warnings;
    private bool _isDiskFull;
    private bool _hasFailedRepair;
    private bool _isJournalFull;
    private (long LinksOpened, Instant Until)? _bucketsRewritten;

    /// <summary>A list that no object refers to any more.</summary>
    /// <param name="Since">When this node first saw that.</param>
    /// <param name="MayBeRead">Whether a download on this node may still need its chunks.</param>
    private readonly record struct UnusedList(Instant Since, bool MayBeRead);

    /// <summary>Returns whether this node has all committed chunks.</summary>
    public async Task<bool> RunAsync(Configuration voters)
    {
        _isJournalFull = false;
        await RewriteBucketsAsync();
        var expiry = new Expiry(node);
        await node.Registers.ForEachPageAsync(RegisterKeys.Objects, keys => ReviewObjectsAsync(keys, expiry));
        var chunks = await node.Environment.Disk.ListAsync();
        (_intact, _missing, _warnings, _isDiskFull, _hasFailedRepair) = ([.. chunks], 0, 0, false, false);
        _damaged.IntersectWith(_intact);
        node.Local.BeginPass(chunks);
        try
        {
            await ScrubAsync(chunks);
            _intact.ExceptWith(_damaged);
            Dictionary<string, UnusedList> unused = [];
            await node.Registers.ForEachPageAsync(RegisterKeys.Lists, keys => VisitListsAsync(keys, unused));
            await AwaitRepairsAsync(0);
            (_unused, node.FirstDownloads) = (unused, null);
            foreach (var id in chunks)
            {
                if (await node.Local.DeleteIfUnmarkedAsync(id))
                {
                    node.Counters.Collected++;
                }
            }
        }
        finally
        {
            // Repairs are left only if the pass has failed, and its first failure is reported.
            await Task.WhenAny(Task.WhenAll(_repairs));
            _repairs.Clear();
            node.Local.EndPass();
            _intact = [];
        }
        node.Counters.Missing = _missing;
        node.Counters.HasCaughtUp |= _missing == 0 || !_hasFailedRepair;
        node.Counters.Passes++;
        // A running upload that was not reviewed could still commit with a quorum of the old voters.
        var isComplete = _missing == 0 && !_isJournalFull;
        if (isComplete)
        {
            // A change of members waits for this register, and may be the only way to get more memory.
            await node.Registers.UpdateAsync(
                RegisterKeys.OfProgress(node.Environment.Self), _ => RecordCodec.Write(voters.Number),
                ignoresMemoryLimit: true);
        }
        return isComplete;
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
        _bucketsRewritten = _isJournalFull ? null : (links, until);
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
            _isJournalFull = true;
        }
    }

    private async Task ReviewObjectsAsync(string[] keys, Expiry expiry)
    {
        foreach (var group in keys.Select(RegisterKeys.ParseObject).GroupBy(static key => key.Bucket))
        {
            // The bucket is read after its objects were seen. So a bucket that is absent now was deleted.
            var bucket = await node.Catalog.ReadBucketAsync(group.Key);
            await WriteAllAsync(group.Select(key => ReviewObjectAsync(bucket, key, expiry)));
        }
    }

    private async Task ReviewObjectAsync(Bucket? bucket, ObjectKey key, Expiry expiry)
    {
        var reviewed = await node.Catalog.UpdateAsync(key, record => key.BucketId == bucket?.Id
            ? record.Review(MayRun, node.Members.Voters)
            : ObjectRecord.Empty);
        if (key.BucketId == bucket?.Id)
        {
            await expiry.RunAsync(bucket, key, reviewed);
        }
    }

    /// <summary>A wrong guess about a peer loses no data, because a cancelled upload cannot be committed.</summary>
    private bool MayRun(RunningUpload upload) => upload.Node == node.Environment.Self
        ? node.Uploads.ContainsKey(upload.Blob)
        : !node.Calls.IsAway(upload.Node, node.Options.CollectInterval);

    private async Task ScrubAsync(IReadOnlyList<ChunkId> chunks)
    {
        // Passes can follow each other without a pause, for example while a link comes and goes.
        if (node.Actor.Now < _scrubAt)
        {
            return;
        }
        _scrubAt = node.Actor.Now + node.Options.CollectInterval;
        var start = _scrubbedUpTo + 1;
        foreach (var id in chunks.OrderBy(id => unchecked(id.High - start)).Take(node.Options.ScrubChunksPerPass))
        {
            _scrubbedUpTo = id.High;
            if (await node.Environment.Disk.ReadAsync(id) is null)
            {
                _damaged.Add(id);
            }
        }
    }

    private async Task VisitListsAsync(string[] keys, Dictionary<string, UnusedList> unused)
    {
        // An owner is read after its list was seen, so it has named the blob before. The content of a list is read
        // after its owner, so the list of a committed blob is complete.
        var owners = keys.Select(static key => RegisterKeys.ParseList(key).Owner).Distinct().ToList();
        var records = owners.Zip(await Task.WhenAll(owners.Select(node.Catalog.ReadAsync))).ToDictionary();
        List<string> expired = [];
        foreach (var (key, list) in keys.Zip(await Task.WhenAll(keys.Select(node.Registers.ReadAsync))))
        {
            var (owner, blob) = RegisterKeys.ParseList(key);
            var chunks = list.Payload is { } payload ? RecordCodec.ReadList(payload) : [];
            if (records[owner].IsCommitted(blob))
            {
                await AwaitRepairsAsync(ObjectsInRepairMax - 1);
                _repairs.Add(RepairAsync(owner, blob, chunks));
            }
            else if (!records[owner].IsRunning(blob))
            {
                // The first pass does not wait. Otherwise a node that restarts often would never free its disk.
                var (since, mayBeRead) = unused[key] = _unused.GetValueOrDefault(
                    key, new(node.Actor.Now, node.FirstDownloads?.ContainsKey(owner) ?? true));
                if (node.Actor.Now - since >= node.Options.CollectInterval)
                {
                    expired.Add(key);
                    continue;
                }
                chunks = mayBeRead ? chunks : [];
            }
            foreach (var id in chunks)
            {
                node.Local.Mark(id);
            }
        }
        await WriteAllAsync(expired.Select(key => node.Registers.WriteAsync(key, default)));
    }

    private async Task AwaitRepairsAsync(int remaining)
    {
        while (_repairs.Count > remaining)
        {
            var ended = await Task.WhenAny(_repairs);
            _repairs.Remove(ended);
            await ended;
        }
    }

    private async Task RepairAsync(ObjectKey owner, ulong blob, IReadOnlyList<ChunkId> chunks)
    {
        foreach (var batch in chunks.Distinct().Where(id => !_intact.Contains(id)).Chunk(RepairsInFlightMax))
        {
            if ((await Task.WhenAll(batch.Select(TryRepairAsync))).Contains(false)
                && !(await node.Catalog.ReadAsync(owner)).IsCommitted(blob))
            {
                return;
            }
        }
        var missing = chunks.Count(id => !_intact.Contains(id));
        _missing += missing;
        if (missing > 0 && _warnings++ < WarningsMax)
        {
            var name = string.Join('/', owner.Name.Split('/').Select(Uri.EscapeDataString));
            node.Environment.Warn($"{owner.Bucket}/{name} lacks {missing} chunks here. "
                + "No reachable node has them, or this disk cannot take them.");
        }
    }

    private async Task<bool> TryRepairAsync(ChunkId id)
    {
        // The chunk may have arrived since the disk was listed.
        var status = await node.Local.KeepAsync(id, default);
        // Transfers to a full disk would only delay the deletions at the end of the pass.
        if (status != ChunkStatus.Done && !_isDiskFull)
        {
            status = await node.Copies.RepairAsync(id);
            _isDiskFull |= status == ChunkStatus.NoSpace;
            _hasFailedRepair |= status is ChunkStatus.NoSpace or ChunkStatus.Failed;
        }
        if (status == ChunkStatus.Done)
        {
            _damaged.Remove(id);
            _intact.Add(id);
        }
        return status == ChunkStatus.Done;
    }
}

using Synod.Blobs.Chunks;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// The steps of a pass on this node's disk: it lists and checks the chunks, fetches some, and deletes some.
/// </summary>
internal sealed class DiskReview(BlobNode node)
{
    /// <summary>Damaged chunks not yet repaired. A pass reads few chunks, so it would not find them again.</summary>
    private readonly HashSet<ChunkId> _damaged = [];

    private HashSet<ChunkId> _intact = [];
    private UInt128 _scrubbedUpTo = new(node.NewId(), 0);
    private Instant _scrubAt = new(long.MinValue);
    private bool _isDiskFull;

    /// <summary>Whether this pass lacks a chunk that another member may have.</summary>
    public bool HasFailedRepair { get; private set; }

    /// <summary>Whether a chunk is known to be damaged, and has not been repaired.</summary>
    public bool HasDamage => _damaged.Count > 0;

    /// <summary>
    /// Whether this pass knows all chunks of the disk. It runs also otherwise, because it must repair and collect.
    /// </summary>
    public bool HasListedAll { get; private set; }

    /// <summary>Returns all chunks, which are now candidates for deletion. Read the lists after this call.</summary>
    public async Task<IReadOnlyList<ChunkId>> BeginAsync()
    {
        var chunks = await node.Environment.Disk.ListAsync();
        (_intact, _isDiskFull, HasFailedRepair) = ([.. chunks], false, false);
        HasListedAll = node.Environment.WasListingComplete();
        _damaged.RemoveWhere(id => HasListedAll && !_intact.Contains(id));
        node.Local.BeginPass(chunks);
        await ScrubAsync(chunks);
        _intact.ExceptWith(_damaged);
        return chunks;
    }

    public void End()
    {
        node.Local.EndPass();
        _intact = [];
    }

    public bool Has(ChunkId id) => _intact.Contains(id);

    /// <summary>Deletes those of the chunks that were neither marked nor stored during this pass.</summary>
    /// <returns>False if they must wait for another pass.</returns>
    public async Task<bool> CollectAsync(IEnumerable<ChunkId> chunks)
    {
        var unused = chunks.Where(node.Local.IsUnmarked).ToList();

        // The pass has read a quorum, so this voter's own registers can still name these chunks. A recovery from this
        // voter alone would then have objects without content.
        if (unused.Count > 0 && node.Members.Voters.IsVoter(node.Environment.Self)
            && !await node.Environment.CatchUpMetadata())
        {
            return false;
        }
        foreach (var id in unused)
        {
            if (await node.Local.DeleteIfUnmarkedAsync(id))
            {
                node.Counters.Collected++;
            }
        }
        if (unused.Count > 0)
        {
            await node.Environment.FreeDeletedSpace();
        }
        return true;
    }

    /// <summary>The status is Missing only if no member has the chunk.</summary>
    /// <param name="id">The chunk.</param>
    /// <param name="whenAbsent">Runs before the transfer, if the disk has no intact copy.</param>
    public async Task<ChunkStatus> RepairAsync(ChunkId id, Func<Task>? whenAbsent = null)
    {
        // The chunk may have arrived since the disk was listed.
        var status = await node.Local.KeepAsync(id, default);
        if (status != ChunkStatus.Done)
        {
            await (whenAbsent?.Invoke() ?? Task.CompletedTask);

            // Transfers to a full disk would only delay the deletions.
            status = _isDiskFull ? ChunkStatus.NoSpace : await node.Copies.RepairAsync(id);
            _isDiskFull |= status == ChunkStatus.NoSpace;
            HasFailedRepair |= status is ChunkStatus.NoSpace or ChunkStatus.Failed;
        }
        if (status == ChunkStatus.Done)
        {
            _damaged.Remove(id);
            _intact.Add(id);
        }
        return status;
    }

    /// <summary>Reads chunks, and returns whether all are intact. The next pass repairs the others.</summary>
    public async Task<bool> VerifyAsync(IEnumerable<ChunkId> chunks)
    {
        var areIntact = true;
        foreach (var id in chunks)
        {
            if (await node.Environment.Disk.ReadAsync(id) is null)
            {
                _damaged.Add(id);
                areIntact = false;
            }
        }
        return areIntact;
    }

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
            await VerifyAsync([id]);
        }
    }
}

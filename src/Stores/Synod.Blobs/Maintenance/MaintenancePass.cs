using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Compares the disk of one voter with the registers: copies what is missing or damaged, and deletes what no list
/// names. Decision 0019 says why the order of the steps is safe. With placement, the <see cref="SharePass"/> replaces
/// it.
/// </summary>
internal sealed class MaintenancePass(BlobNode node, DiskReview disk)
{
    private const int RepairsInFlightMax = 2;

    /// <summary>One object at a time would leave a long link idle. The window of each peer limits the bytes.</summary>
    private const int ObjectsInRepairMax = 12;
    private const int WarningsMax = 10;

    private readonly MetadataReview _metadata = new(node);
    private readonly List<Task> _repairs = [];
    private long _missing;
    private int _warnings;

    /// <summary>The number of the last voters under which this node has read all its chunks.</summary>
    private ulong _verifiedUnder;

    /// <summary>Returns whether this node has all committed chunks, and has deleted the unused ones.</summary>
    public async Task<bool> RunAsync(Configuration voters)
    {
        await _metadata.ReviewObjectsAsync();
        (_missing, _warnings) = (0, 0);
        var chunks = await disk.BeginAsync();
        bool hasCollected;
        List<ChunkId> unverified;
        try
        {
            await _metadata.VisitListsAsync(VisitAsync);
            await AwaitRepairsAsync(0);
            unverified = await MustVerifyAsync(voters) ? [.. chunks.Where(id => !node.Local.IsUnmarked(id))] : [];
            hasCollected = await disk.CollectAsync(chunks);
        }
        finally
        {
            // Repairs are left only if the pass has failed, and its first failure is reported.
            await Task.WhenAny(Task.WhenAll(_repairs));
            _repairs.Clear();
            disk.End();
        }
        node.Counters.Missing = _missing;
        node.Counters.HasCaughtUp |= _missing == 0 || !disk.HasFailedRepair;
        node.Counters.Passes++;
        // A running upload that was not reviewed could still commit with a quorum of the old voters.
        var isComplete = _missing == 0 && !_metadata.IsJournalFull;
        if (isComplete)
        {
            isComplete = await VerifyAsync(voters, unverified);
        }
        if (isComplete)
        {
            // A change of members waits for this register, and may be the only way to get more memory.
            await node.Registers.UpdateAsync(
                RegisterKeys.OfProgress(node.Environment.Self), _ => RecordCodec.Write(voters.Number),
                ignoresMemoryLimit: true);
        }
        return isComplete && hasCollected;
    }

    /// <summary>Once for each change of voters. The register of the progress remembers that over a restart.</summary>
    private async Task<bool> MustVerifyAsync(Configuration voters)
    {
        if (node.Members.Previous is null || _verifiedUnder == voters.Number)
        {
            return false;
        }
        var progress = await node.Registers.ReadAsync(RegisterKeys.OfProgress(node.Environment.Self));
        return RecordCodec.ReadNumber(progress.Payload) < voters.Number;
    }

    /// <summary>
    /// The progress of this node lets a removed member go, which can have the last good copy of a chunk. This step is
    /// the last one, because repairs and readiness must not wait for a read of the whole disk.
    /// </summary>
    private async Task<bool> VerifyAsync(Configuration voters, List<ChunkId> chunks)
    {
        var areIntact = await disk.VerifyAsync(chunks.TakeWhile(_ => IsCurrent()));
        if (!IsCurrent())
        {
            return false;
        }
        _verifiedUnder = voters.Number;
        return areIntact;

        bool IsCurrent() => node.Members.Voters.Number == voters.Number && !node.Placement.IsOn;
    }

    private async Task VisitAsync(ListedBlob blob)
    {
        if (blob.Use == ChunkUse.Committed)
        {
            await AwaitRepairsAsync(ObjectsInRepairMax - 1);
            _repairs.Add(RepairAsync(blob));
        }
        foreach (var id in blob.Chunks)
        {
            node.Local.Mark(id);
        }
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

    private async Task RepairAsync(ListedBlob blob)
    {
        foreach (var batch in blob.Chunks.Distinct().Where(id => !disk.Has(id)).Chunk(RepairsInFlightMax))
        {
            if (node.Placement.IsOn)
            {
                // A restored member would otherwise fetch all content before it learns its share.
                throw new BlobException(BlobFailure.Busy, "This node now keeps only its share of the chunks.");
            }
            var statuses = await Task.WhenAll(batch.Select(id => disk.RepairAsync(id)));
            if (statuses.Any(static status => status != ChunkStatus.Done)
                && !(await node.Catalog.ReadAsync(blob.Owner)).IsCommitted(blob.Blob))
            {
                return;
            }
        }
        var missing = blob.Chunks.Count(id => !disk.Has(id));
        _missing += missing;
        if (missing > 0 && (_warnings++ < WarningsMax || _metadata.MayFollowRecovery))
        {
            node.Environment.Warn($"{blob.Name} lacks {missing} chunks here. "
                + "No reachable node has them, or this disk cannot take them.");
        }
    }
}

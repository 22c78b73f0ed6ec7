using Synod.Blobs.Chunks;
using Synod.Blobs.Ledger;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// The pass of a member that keeps a share of the chunks. It deletes what no list names, fetches what it owns, and
/// hands the rest over. It reads only the part of a <see cref="Census"/> that concerns its disk.
/// </summary>
internal sealed class SharePass(BlobNode node, DiskReview disk)
{
    private readonly List<ChunkId> _lost = [];

    /// <summary>Grows with each failure, so that the next pass asks another voter.</summary>
    private uint _choice = node.Environment.Self.Number;

    public Handover Handover { get; } = new(node);

    private ShareProgress Progress
    {
        get => node.Placement.Progress;
        set => node.Placement.Progress = value;
    }

    /// <summary>Returns false if another attempt should follow soon.</summary>
    public async Task<bool> RunAsync()
    {
        var (wasClosed, self) = (node.Placement.IsClosed, node.Environment.Self);
        var begun = await TryWriteAsync(node.Ledger.BeginCheckAsync);
        node.Placement.IsRegistrationSettled |= begun is not null;
        var chunks = await disk.BeginAsync();
        Layout layout;
        long lacking, lost;
        bool hasUploads, hasCollected;
        try
        {
            layout = (await node.Placement.ReadAsync())!;
            var owned =
                Enumerable.Range(0, ChunkTable.Partitions).Where(p => layout.OwnersOf(p).Contains(self)).ToHashSet();
            var used = await ReadCensusAsync([.. owned.Union(chunks.Select(ChunkTable.PartitionOf))], chunks);
            hasCollected = await disk.CollectAsync(chunks.Where(id => !used.ContainsKey(id)));
            Handover.Begin(layout, wasClosed && disk.HasListedAll, chunks.Where(
                id => used.GetValueOrDefault(id) > ChunkUse.Deleted && !owned.Contains(ChunkTable.PartitionOf(id))));
            var absent = used.Where(each => !disk.Has(each.Key) && owned.Contains(ChunkTable.PartitionOf(each.Key)))
                .ToLookup(static each => each.Value, static each => each.Key);
            (lacking, lost) = await FetchAsync(layout, [.. absent[ChunkUse.Committed]]);
            // An upload that commits after this pass counts on the copies that it has stored before.
            hasUploads = await TryFetchAsync(absent[ChunkUse.Uploading]);
        }
        finally
        {
            disk.End();
            Progress = Progress with { ToFetch = 0, Fetched = 0 };
        }
        if (node.Placement.Layout != layout || (begun is not null && begun.Layout != layout.Number))
        {
            return false;
        }
        var isRecorded = await RecordAsync(begun, lacking, lost, hasUploads);
        Progress = Progress with { PassedUnder = layout.Number, Lacking = lacking, Lost = lost };
        node.Counters.Missing = lacking;
        node.Counters.HasCaughtUp |= layout.Find(self) is not null && (lacking == 0 || !disk.HasFailedRepair);
        node.Counters.Passes++;
        var isUndrainable = wasClosed && !disk.HasListedAll;
        if (isUndrainable)
        {
            node.Environment.Warn("The drain cannot end, because some chunk files cannot be listed. Repair the disk, "
                + "or stop this member: the others then use their own copies.");
        }
        return await Handover.RunAsync() && isRecorded && hasCollected && !isUndrainable;
    }

    /// <summary>A full journal does not end the pass, because only its deletions can free the disk.</summary>
    private static async Task<CopyLedger?> TryWriteAsync(Func<Task<CopyLedger>> write)
    {
        try
        {
            return await write();
        }
        catch (BlobException e) when (e.Failure == BlobFailure.NoSpace)
        {
            return null;
        }
    }

    /// <summary>Tells the ledger what the pass has found. Returns whether it now counts this member's share.</summary>
    private async Task<bool> RecordAsync(CopyLedger? begun, long lacking, long lost, bool hasUploads)
    {
        var self = node.Environment.Self;

        // During a move, a chunk that the member merely lacks is still on its givers.
        if (node.Placement.HasUnrecordedLoss || disk.HasDamage || lost > 0
            || (lacking > 0 && node.Ledger.Known!.Complete.Contains(self)))
        {
            await RecordLossAsync();
        }
        if (begun is null || lacking > 0 || !hasUploads || node.Placement.HasUnrecordedLoss)
        {
            return false;
        }
        return await TryWriteAsync(() => node.Ledger.UpdateAsync(ledger => ledger.EndCheck(self, begun))) is not null;
    }

    private async Task RecordLossAsync()
    {
        var self = node.Environment.Self;
        node.Placement.HasUnrecordedLoss = true;
        if (await TryWriteAsync(() => node.Ledger.UpdateAsync(ledger => ledger.Doubt(self))) is { } doubted)
        {
            await node.Ledger.SettleAsync(doubted);
            node.Placement.HasUnrecordedLoss = false;
        }
    }

    /// <summary>Whether the statuses count on this member for each committed chunk of its share.</summary>
    private bool IsShareCounted(Layout layout)
    {
        var ledger = node.Ledger.Known!;
        var self = node.Environment.Self;
        return !node.Placement.HasUnrecordedLoss && ledger.Layout == layout.Number && ledger.Complete.Contains(self)
            && !ledger.Skips.Any(skip => skip.Owner == self);
    }

    private async Task<Dictionary<ChunkId, ChunkUse>> ReadCensusAsync(List<int> partitions, IReadOnlyList<ChunkId> held)
    {
        Dictionary<ChunkId, ChunkUse> used = [];
        var (voter, wanted) = (ChooseVoter(), CensusPage.BitsOf(partitions));
        var question = new CensusPage(
            default, [.. _lost.Select(static id => KeyValuePair.Create(id, ChunkUse.Committed))], wanted);
        _lost.Clear();
        var digests = ShareDigests.Of(held, salt: node.NewId());
        var equalSections = 0UL;
        while (partitions.Count > 0 && !question.IsLast)
        {
            var request = new ChunkPacket(ChunkMessage.Census, default, (question with { Held = digests }).ToBytes());
            var answer = await node.Calls.CallAsync(voter, request, static () => false);
            if (answer.Status != ChunkStatus.Done || CensusPage.Read(answer.Content) is not { } page)
            {
                _choice++;
                throw new BlobException(BlobFailure.Unavailable, "A voter has not said which chunks are needed.");
            }
            foreach (var (id, use) in page.Chunks)
            {
                used[id] = use;
            }
            equalSections |= page.EqualSections;
            question = new CensusPage(page.Cursor, [], wanted);
            if (page is { Chunks: [], IsLast: false })
            {
                await node.Actor.DelayAsync(node.Options.RetryAfter);
            }
        }
        foreach (var id in held.Where(id => (equalSections & ShareDigests.BitOf(ChunkTable.PartitionOf(id))) != 0))
        {
            used[id] = ChunkUse.Committed;
        }
        return used;
    }

    /// <summary>A voter asks itself. So each one reviews the objects, and cancels its own ended uploads.</summary>
    private NodeId ChooseVoter()
    {
        var voters = node.Members.Voters.Voters.Where(node.Calls.Reaches).ToList();
        return voters.Count == 0 || voters.Contains(node.Environment.Self)
            ? node.Environment.Self
            : voters[(int)(_choice % voters.Count)];
    }

    /// <summary>Returns whether this node now has each of the chunks that any member has.</summary>
    private async Task<bool> TryFetchAsync(IEnumerable<ChunkId> chunks)
    {
        var failures = 0;
        await Transfers.RunAsync(chunks, async id =>
        {
            var status = await disk.RepairAsync(id);
            failures += status is ChunkStatus.Done or ChunkStatus.Missing ? 0 : 1;
        });
        return failures == 0;
    }

    /// <summary>Returns how many of the chunks are still lacking. It ends early if the layout changes.</summary>
    private async Task<(long Lacking, long Lost)> FetchAsync(Layout layout, List<ChunkId> chunks)
    {
        var (fetched, lost) = (0L, 0L);
        Progress = Progress with { ToFetch = chunks.Count, Fetched = 0 };
        await Transfers.RunAsync(chunks.TakeWhile(_ => node.Placement.Layout == layout), async id =>
        {
            // A whole share can take hours to fetch, so the status must not wait for the end of the pass.
            var status = await disk.RepairAsync(
                id, whenAbsent: () => IsShareCounted(layout) ? RecordLossAsync() : Task.CompletedTask);
            fetched += status == ChunkStatus.Done ? 1 : 0;
            Progress = Progress with { Fetched = Progress.Fetched + 1 };
            lost += status == ChunkStatus.Missing ? 1 : 0;
            // A dead member never says Missing, and stays in the list until such objects are deleted.
            if (status is ChunkStatus.Missing or ChunkStatus.Failed && _lost.Count < Census.LostMax)
            {
                _lost.Add(id);
            }
        });
        return (chunks.Count - fetched, lost);
    }
}

using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>
/// Decides when a chunk that is on a majority counts as stored. Before an upload goes on without an owner, the ledger
/// has a <see cref="Skip"/> for it. With too few copies, every status must also have counted that skip. It runs on the
/// actor.
/// </summary>
internal sealed class StoreAdmission(BlobNode node)
{
    /// <summary>How long an upload waits for its last copies before it opens a skip.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);

    /// <summary>No upload waits for an owner so long after its late copy. A slow owner would delay each one.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<Skip, OpenSkip> _open = [];

    /// <summary>Returns false if the round must be repeated.</summary>
    /// <param name="round">It has stored a majority.</param>
    /// <param name="begun">The ledger from before the round.</param>
    /// <param name="layout">The layout of that ledger; null if it has none.</param>
    public async Task<bool> AdmitAsync(StoreRound round, CopyLedger begun, Layout? layout)
    {
        List<OpenSkip> skips = [];
        if (layout is not null && !await TrySkipAsync(round, layout, skips))
        {
            return false;
        }
        var current = await node.Ledger.CurrentAsync();

        // A skip that was closed and opened again can be withdrawn without regard to this round.
        return current.Admits(begun.Epoch, skips.Select(static open => open.Skip))
            && skips.TrueForAll(open => _open.GetValueOrDefault(open.Skip) == open);
    }

    /// <summary>Withdraws the skips whose owners have got all their copies, and are no longer late.</summary>
    public async Task WithdrawAsync()
    {
        while (_open.Values.FirstOrDefault(open => open.IsNeedlessAt(node.Actor.Now)) is { } needless)
        {
            _open.Remove(needless.Skip);
            await node.Ledger.UpdateAsync(ledger => ledger.Withdraw(needless.Skip));
        }
    }

    private async Task<bool> TrySkipAsync(StoreRound round, Layout layout, List<OpenSkip> skips)
    {
        var patience = round.Ended.IsCompleted
            ? round.Ended
            : Task.WhenAny(round.Ended, node.Actor.DelayAsync(Patience));
        if (!Needed().TrueForAll(skip => _open.GetValueOrDefault(skip)?.LateUntil > node.Actor.Now))
        {
            await patience;
        }
        if (!HasMajority())
        {
            await round.Ended; // The round has asked the voters, and the layout follows their change a moment later.
            if (!HasMajority())
            {
                return false;
            }
        }
        var needed = Needed();
        if (needed.FindAll(skip => !IsOpen(skip)) is { Count: > 0 } missing)
        {
            OpenSkip.OpenAll(missing, node).ForEach(open => _open[open.Skip] = open);
        }
        skips.AddRange(needed.Select(skip => Use(skip, round, patience)));
        var areCounted = skips.TrueForAll(open => open.SettledAt <= round.BegunAt);
        await Task.WhenAll(skips.Select(static open => open.Written));
        if (areCounted || HasAllCopies())
        {
            return true;
        }
        var settled = Task.WhenAll(skips.Select(static open => open.Settled));

        // Beside a dead member, each new skip needs a whole lease to settle. A further copy is quicker.
        await Task.WhenAny(settled, round.Ended, round.ReplaceLate?.Invoke() ?? settled);
        if (HasAllCopies())
        {
            return true;
        }
        await settled;

        // Until now, a status has allowed the loss of all disks that have this chunk.
        return (await Task.WhenAll(Stored().Select(ConfirmsAsync))).All(static confirms => confirms);

        List<NodeId> Stored() => round.Stored.FindAll(member => layout.Find(member) is not null);

        List<Skip> Needed() => Skip.NeededFor(layout.OwnersOf(round.Id), Stored(), node.Environment.Self);

        bool HasMajority() => Stored().Count >= layout.Copies - Tolerance.SkippedCopiesMax(layout.Copies);

        bool HasAllCopies() => Stored().Count >= layout.Copies;

        async Task<bool> ConfirmsAsync(NodeId holder) =>
            (await node.Calls.CallAsync(holder, new(ChunkMessage.Keep, round.Id), static () => false)).Status
                == ChunkStatus.Done;
    }

    private bool IsOpen(Skip skip) => _open.TryGetValue(skip, out var open) && !open.Written.IsFaulted
        && (!open.Written.IsCompleted || node.Ledger.Known!.Skips.Contains(skip));

    /// <summary>Keeps a skip open until the round has ended.</summary>
    private OpenSkip Use(Skip skip, StoreRound round, Task patience)
    {
        var open = _open[skip];
        open.Rounds++;
        node.Actor.Start(async () =>
        {
            await patience;
            var isLate = !round.Stored.Contains(skip.Owner);
            open.LateUntil = isLate ? node.Actor.Now + Aftermath : open.LateUntil;
            await round.Ended;
            open.LateUntil = isLate ? node.Actor.Now + Aftermath : open.LateUntil;
            open.HasMissed |= !round.Stored.Contains(skip.Owner);
            open.Rounds--;
        });
        return open;
    }
}

using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Deletes needed chunks that this member does not own. It is the only step of a move that removes a copy. It follows
/// the confirmations of all owners, and only if this member has confirmed the chunk to no other since it began to ask.
/// So members with different layouts cannot rely on each other's copies (decision 0058).
/// </summary>
internal sealed class Handover(BlobNode node)
{
    private HashSet<ChunkId> _surplus = [];
    private Layout? _layout;
    private bool _isLast;
    private HashSet<NodeId> _takersTried = [];

    /// <summary>Whether an owner can take chunks now that could not at the last attempt.</summary>
    public bool IsDue => _surplus.Count > 0 && node.Placement.Layout == _layout && !Takers().IsSubsetOf(_takersTried);

    /// <param name="layout">It was read after the chunks were listed.</param>
    /// <param name="isLast">Whether the listing was complete, and the member has taken no chunk since.</param>
    /// <param name="surplus">The chunks.</param>
    public void Begin(Layout layout, bool isLast, IEnumerable<ChunkId> surplus)
    {
        (_layout, _isLast, _surplus) = (layout, isLast, [.. surplus]);
        Report();
    }

    /// <summary>Returns false if a chunk has stayed although its owners should have it.</summary>
    public async Task<bool> RunAsync()
    {
        var (layout, takers) = (_layout!, Takers());
        var chunks = _surplus.Where(id => layout.OwnersOf(id).All(takers.Contains)).ToList();
        _takersTried = takers;
        node.Local.BeginPass(chunks);
        try
        {
            // A later layout can have more copies, and an upload under it can have counted on this disk.
            if (chunks.Count > 0 && await node.Placement.ReadAsync() == layout)
            {
                await Transfers.RunAsync(
                    chunks.TakeWhile(_ => node.Placement.Layout == layout), id => GiveAsync(layout, id));
            }
        }
        finally
        {
            node.Local.EndPass();
        }
        return !chunks.Exists(_surplus.Contains);
    }

    /// <summary>
    /// An owner fetches its share by itself. Until it is done, a chunk that is sent to it could travel twice.
    /// One pass is enough. If each restart of an owner needed another, frequent restarts would never let a drain end.
    /// </summary>
    private HashSet<NodeId> Takers() => [.. _layout!.Holders.Select(static holder => holder.Id).Where(IsTaker)];

    private bool IsTaker(NodeId holder) => node.Placement.Reports.Of(holder) is { } report
        && (report.Progress.PassedUnder == _layout!.Number
            || node.Ledger.Known!.WasCompleteUnder(_layout.Number, holder));

    private bool IsFull(NodeId owner) => node.Placement.Reports.Of(owner)?.IsFull != false;

    /// <summary>A full owner is asked first, because each confirmation reads the chunk.</summary>
    private async Task GiveAsync(Layout layout, ChunkId id)
    {
        foreach (var owner in layout.OwnersOf(id).OrderByDescending(IsFull))
        {
            var status = await KeepAsync(owner, default);
            if (status == ChunkStatus.Missing && !IsFull(owner)
                && await node.Environment.Disk.ReadAsync(id) is { } content)
            {
                status = await KeepAsync(owner, content);
            }
            if (status != ChunkStatus.Done)
            {
                return;
            }
        }
        if (await node.Local.DeleteIfUnmarkedAsync(id))
        {
            _surplus.Remove(id);
            node.Counters.Given++;
            Report();
        }

        async Task<ChunkStatus> KeepAsync(NodeId owner, ReadOnlyMemory<byte> content) =>
            (await node.Calls.CallAsync(owner, new(ChunkMessage.Keep, id, content), static () => false)).Status;
    }

    private void Report() => node.Placement.Progress =
        node.Placement.Progress with { Surplus = _surplus.Count, IsDrained = _isLast && _surplus.Count == 0 };
}

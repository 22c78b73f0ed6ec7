using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>
/// Keeps the status from counting a copy that is still on its way. An upload waits briefly for its last copies. It goes
/// on without them only after this member has reported that. It runs on the actor.
/// </summary>
internal sealed class LateCopies(BlobNode node)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// No upload waits for so long after a late copy, because a slow member would delay each one. An owner that has
    /// missed its copy reports that within this time.
    /// </summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(2);

    private int _open;
    private Instant _until = new(long.MinValue);

    /// <summary>Whether an acknowledged chunk of this member's uploads may lack a copy.</summary>
    public bool Exist => _open > 0 || node.Actor.Now < _until;

    /// <summary>Ends when a chunk that is on a majority may be acknowledged.</summary>
    /// <param name="missed">Ends with the last request, and names the owners that have not got their copies.</param>
    public async Task AdmitAsync(Task<List<NodeId>> missed)
    {
        Task patience = missed.IsCompleted ? missed : Task.WhenAny(missed, node.Actor.DelayAsync(Patience));
        await (node.Actor.Now < _until ? Task.CompletedTask : patience);
        _open++;
        node.Actor.Start(() => WatchAsync(missed, patience));
        var sent = node.Placement.Reports.Of(node.Environment.Self);
        if (sent is null || (Exist ? !sent.HasLateCopies : (await missed).Except(sent.MissedOwners).Any()))
        {
            node.Placement.Exchange(node.Environment.Placement!);
        }
    }

    private async Task WatchAsync(Task<List<NodeId>> missed, Task patience)
    {
        await patience;
        var isLate = !missed.IsCompleted;
        _until = isLate ? node.Actor.Now + Aftermath : _until;
        var owners = await missed;
        owners.ForEach(node.Placement.Reports.TellMissed);

        // The report names a silent owner, so that no status counts it twice.
        _until = isLate || owners.Exists(node.Calls.Reaches) ? node.Actor.Now + Aftermath : _until;
        _open--;
    }
}

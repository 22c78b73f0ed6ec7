using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>Collects what the core has decided for the apply actor, and knows how far that actor is behind.</summary>
internal sealed class ApplyFeed(NodeContext node, LogHost host, OwnStalls stalls)
{
    // Both count from the start, as their counterparts on the SessionBoard do.
    private long _decidedBytes;
    private long _readsHandedOn;

    /// <summary>The batch that is being filled. It belongs to the apply actor as soon as it is posted.</summary>
    public ApplyBatch Batch { get; private set; } = new();

    public bool HasWork => Batch.HasWork(node.Sessions.Session);

    /// <summary>The reads that wait for their decrees at the apply actor.</summary>
    public long WaitingReads => _readsHandedOn - node.Sessions.ReadsEnded;

    /// <summary>Whether the core must take no further commands.</summary>
    public bool IsApplyBehind =>
        host.ChosenUpTo.Number >= node.Sessions.AppliedUpTo + (ulong)node.Options.UnappliedSlotsMax
        || _decidedBytes - node.Sessions.AppliedBytes >= node.Options.UnappliedBytesMax;

    /// <summary>Adds the decrees of this turn, and the reads that the leader has confirmed.</summary>
    public void TakeOutput(ReadBatcher batcher)
    {
        Batch.Decrees.AddRange(host.Output.Decrees);
        foreach (var decree in host.Output.Decrees)
        {
            _decidedBytes += decree.Decree.Value.Length;
        }
        foreach (var statement in host.Output.ChosenStatements)
        {
            Batch.Add(statement);
        }
        foreach (var ready in host.Output.Reads)
        {
            if (batcher.TryEnd(ready.Request, out var reads, out var since))
            {
                Batch.Reads.Add(new ReadBatch(ready.Index, reads, since));
                _readsHandedOn += reads.Count;
            }
        }
    }

    /// <summary>If the queue of the apply actor is full, the batch keeps growing.</summary>
    public void Post(Instant now)
    {
        node.Leadership.Leader = host.IsLeading ? host.LeaderBallot : Ballot.None;
        Batch.PostedAt = now;
        if (HasWork && node.Queues.Batches.TryPost(Batch))
        {
            stalls.BatchPosted();
            Batch = node.Queues.Spent.TryTake(out var spent) ? spent : new ApplyBatch();
        }
    }
}

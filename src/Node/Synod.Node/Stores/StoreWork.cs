using Synod.Engine;
using Synod.Paxos;

namespace Synod.Node.Stores;

/// <summary>A sample of the work of one store, for the <see cref="StallWatch"/>.</summary>
/// <param name="Records">See <see cref="Storage.Journals.Journal.Records"/>.</param>
/// <param name="HasError">Whether a full disk or a fault explains why records wait.</param>
/// <param name="IsApplyStalled">See <see cref="NodeStatus.IsApplyStalled"/>.</param>
internal readonly record struct StoreWork(
    (ulong Asked, ulong Durable) Records, bool HasError, bool IsApplyStalled = false)
{
    /// <summary>The requests of this node's clients, where another leader or master could serve them.</summary>
    public (ulong Asked, ulong Ended) Requests { get; init; }

    /// <summary>The bytes of those in progress.</summary>
    public long RequestBytes { get; init; }

    /// <summary>Null for a store without a running log.</summary>
    public NodeId? Leader { get; init; }

    public static StoreWork Of(StateMachineNode log)
    {
        var status = log.Status;
        var records = log.Journal?.Records ?? default;
        return status.Fault is null
            ? new(records, HasError: status.NoSpace is not null, status.IsApplyStalled)
            {
                Requests = log.CommandNumbers,
                RequestBytes = log.CommandBytes,
                Leader = status.Leader,
            }
            : new(records, HasError: true);
    }
}

/// <summary>The part of a store that makes no progress. The numbers are on the wire.</summary>
internal enum StalledPart : byte
{
    None = 0,
    Disk = 1,
    Apply = 2,
}

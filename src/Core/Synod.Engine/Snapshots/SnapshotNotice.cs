using Synod.Paxos;

namespace Synod.Engine.Snapshots;

/// <summary>What happened to a snapshot.</summary>
internal enum SnapshotNoticeKind
{
    /// <summary>A snapshot of this node's own state is durable.</summary>
    Taken,

    /// <summary>A snapshot could not be written. The next one is taken at its usual time.</summary>
    Failed,

    /// <summary>At the start: the state was restored from this snapshot.</summary>
    Recovered,

    /// <summary>At the start: this snapshot is damaged or does not fit, and is ignored.</summary>
    Refused,

    /// <summary>
    /// A snapshot is being fetched from a peer, because peers no longer have the missing decrees in their journals.
    /// </summary>
    Fetching,

    /// <summary>The fetch was abandoned. It begins again with the next offer.</summary>
    FetchEnded,

    /// <summary>A peer's snapshot has replaced the state of this node.</summary>
    Installed,

    /// <summary>
    /// A stored snapshot is damaged. Another one is taken as soon as it can be newer than the others.
    /// </summary>
    Rotten,

    /// <summary>The journal was trimmed up to the slot.</summary>
    JournalTrimmed,
}

/// <summary>One event about snapshots, for the log.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Slot">The last slot in the snapshot.</param>
/// <param name="Bytes">Its length in bytes, if known.</param>
/// <param name="Took">In Taken and Installed: the duration.</param>
/// <param name="Peer">In Fetching, FetchEnded and Installed: the peer that sends it.</param>
/// <param name="Text">The reason, if there is one.</param>
internal readonly record struct SnapshotNotice(
    SnapshotNoticeKind Kind, Slot Slot, long Bytes = 0, TimeSpan Took = default, NodeId Peer = default,
    string? Text = null);

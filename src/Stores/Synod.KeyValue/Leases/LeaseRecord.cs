using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// A lease. Fields marked as replicated are the same on every replica. The others belong to <see cref="LeaseSchedule"/>
/// and to the tables.
/// </summary>
internal struct LeaseRecord
{
    /// <summary>Replicated: the id, chosen by the client or by the node that received the request; never 0.</summary>
    public long Id;

    /// <summary>Replicated: the time to live after each renewal, in seconds.</summary>
    public long TtlSeconds;

    /// <summary>
    /// Replicated: the slot of the grant. It distinguishes this lease from an earlier one with the same id. A client
    /// can revoke a lease and grant its id again while a command about the old lease is on its way.
    /// </summary>
    public Slot GrantedIn;

    /// <summary>
    /// Replicated: the remaining time in microseconds that a new leader gives the lease. An earlier leader recorded it,
    /// and has renewed nothing since. 0 means the full time.
    /// </summary>
    public ulong Checkpoint;

    /// <summary>Local: when this member has applied the checkpoint, on the clock of the schedule.</summary>
    public ulong CheckpointAt;

    /// <summary>Local: the <see cref="LeaseTable.Term"/> of that moment; 0 if it came with a snapshot.</summary>
    public int CheckpointTerm;

    /// <summary>Local: the sum of <see cref="Apply.WriteWork.WeightOf"/> over the attached keys.</summary>
    public int Weight;

    /// <summary>
    /// Local: by how much the recorded time exceeded the full time. Such a checkpoint only tells the rest of a grace.
    /// </summary>
    public ulong CheckpointGrace;

    /// <summary>Local: until then, this leader renews the lease before its checkpoint is cleared.</summary>
    public ulong GraceUntil;

    /// <summary>The first link in the list of attached keys, or 0.</summary>
    public uint FirstAttachment;

    /// <summary>The number of attached keys.</summary>
    public int Keys;

    /// <summary>Local: when the lease expires, on the clock of the schedule.</summary>
    public ulong Deadline;

    /// <summary>Local: when the schedule checks the lease next, to record its remaining time or to end it.</summary>
    public ulong NextDue;

    /// <summary>Local: a checkpoint of this lease is proposed and not applied yet.</summary>
    public bool HasOpenCheckpoint;

    /// <summary>Local: the holder has renewed, so the checkpoint is to be cleared.</summary>
    public bool WantsFullTime;

    /// <summary>The index of the lease in the queue.</summary>
    public int QueuePlace;

    /// <summary>In a free record: the next free record, or 0.</summary>
    public uint NextFree;
}

/// <summary>The link between one key and its lease. It is an element of the lease's list of keys.</summary>
internal struct LeaseAttachment
{
    /// <summary>The record number of the lease.</summary>
    public uint Lease;

    /// <summary>The newest version of the key.</summary>
    public uint Version;

    /// <summary>The previous link of the list, or 0.</summary>
    public uint Before;

    /// <summary>The next link of the list, or 0. In a free link: the next free link.</summary>
    public uint After;
}

namespace Synod.Paxos.Multi;

/// <summary>The former name of <see cref="TransferLeadership"/>.</summary>
/// <param name="Ballot">The leader's ballot.</param>
[Obsolete("Use TransferLeadership.")]
public readonly record struct HandOver(Ballot Ballot);

// Members that programs may have been compiled against. Each one only calls its successor.
public sealed partial class Replica
{
    /// <summary>The former name of <see cref="TransferLeadership(Instant, NodeId, ReplicaOutput)"/>.</summary>
    [Obsolete("Use TransferLeadership.")]
    public bool HandOver(Instant now, NodeId to, ReplicaOutput output) => TransferLeadership(now, to, output);

    /// <summary>Takes the message as a <see cref="Multi.TransferLeadership"/>.</summary>
    [Obsolete("Use the overload for TransferLeadership.")]
    public void Step(Instant now, in Sender from, in HandOver message, ReplicaOutput output) =>
        Step(now, from, new TransferLeadership(message.Ballot), output);

    // The next two have no attribute. Calls that omit the optional argument bind to them, and would get a warning.

    /// <summary>Starts from a snapshot of a cluster whose members have never changed.</summary>
    public void RecoverSnapshot(Slot slot) => RecoverSnapshot(slot, configuration: null);

    /// <summary>Takes a peer's snapshot of a cluster whose members have never changed.</summary>
    public bool InstallSnapshot(Instant now, Slot slot, ReplicaOutput output) =>
        InstallSnapshot(now, slot, output, configuration: null);
}

using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>The result of building a state from a peer's snapshot.</summary>
/// <param name="Slot">The slot of the snapshot.</param>
/// <param name="Error">Null if a complete state was built; otherwise what is wrong.</param>
/// <param name="IsDropped">The state was discarded as requested. No earlier report comes after this one.</param>
internal readonly record struct BuildReport(Slot Slot, string? Error, bool IsDropped = false)
{
    /// <summary>The configuration in the snapshot; null if it is the first one.</summary>
    public Configuration? Configuration { get; init; }
}

/// <summary>What the core actor and the apply actor share about snapshots.</summary>
internal sealed class SnapshotBoard(Action wakeCore, Action wakeApply)
{
    private const int BuildReportsMax = 16;

    private ulong _ownEnded;
    private ulong _ownDurable;
    private ulong _newestSound;
    private bool _isOwnWanted;
    private bool _isOfferWithheld;

    /// <summary>Pieces of a peer's snapshot, from the core to the apply actor.</summary>
    public Mailbox<SnapshotPiece> Building { get; } = new(SnapshotMailboxes.PiecesMax, wakeApply);

    /// <summary>The results, from the apply actor to the core.</summary>
    public Mailbox<BuildReport> Built { get; } = new(BuildReportsMax, wakeCore);

    /// <summary>Tells whether all members can read <see cref="SnapshotHeader.AheadUpTo"/>.</summary>
    public MemberBoard Members { get; init; } = new(wakeCore);

    /// <summary>Whether peers need a copy of a state that stores itself.</summary>
    public CopyDemand Copy { get; } = new(wakeApply);

    public SnapshotReceivers Receivers { get; } = new();

    /// <summary>The last snapshot of this node's own state that was completed or failed.</summary>
    public Slot OwnEnded
    {
        get => new(Volatile.Read(ref _ownEnded));
        set
        {
            Volatile.Write(ref _ownEnded, value.Number);
            wakeApply();
        }
    }

    /// <summary>The last such snapshot that is durable. It is set before <see cref="OwnEnded"/>.</summary>
    public Slot OwnDurable
    {
        get => new(Volatile.Read(ref _ownDurable));
        set => Volatile.Write(ref _ownDurable, value.Number);
    }

    /// <summary>
    /// The newest intact snapshot, set when another one was found damaged. The next snapshot must have a later slot,
    /// because a snapshot of the same slot would only replace this one.
    /// </summary>
    public Slot NewestSound
    {
        get => new(Volatile.Read(ref _newestSound));
        set => Volatile.Write(ref _newestSound, value.Number);
    }

    /// <summary>The last peer that needed a snapshot got no offer.</summary>
    public bool IsOfferWithheld
    {
        get => Volatile.Read(ref _isOfferWithheld);
        set => Volatile.Write(ref _isOfferWithheld, value);
    }

    /// <summary>A stored snapshot is damaged, so another one is due at once.</summary>
    public bool IsOwnWanted
    {
        get => Volatile.Read(ref _isOwnWanted);
        set => Volatile.Write(ref _isOwnWanted, value);
    }
}

using Synod.Engine.Lifecycle;
using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>A part of the way of a write within one member. The numbers are on the wire.</summary>
internal enum ProofStep : byte
{
    /// <summary>The thread that takes the store's messages has had a turn.</summary>
    Turn = 1,

    /// <summary>The journal has synced all that was waiting, and at least one write.</summary>
    Journal = 2,

    /// <summary>The copy has applied all that was acknowledged before.</summary>
    CatchUp = 3,

    /// <summary>A file was synced where the store keeps its data beside the journal.</summary>
    Files = 4,
}

/// <summary>What became of the probes of a link. The numbers are on the wire.</summary>
internal enum LinkResult : byte
{
    /// <summary>A message of several packets has arrived in time on each lane that carries writes.</summary>
    Proved = 1,

    /// <summary>Not even heartbeats arrive.</summary>
    Silent = 2,

    /// <summary>Other messages still arrive before the probe.</summary>
    Backlog = 3,

    /// <summary>Only heartbeats arrive.</summary>
    Blocked = 4,
}

/// <summary>What a member has shown for its copy of one store.</summary>
/// <param name="Store">The number of the store.</param>
/// <param name="Condition">The condition of the copy at the end of the probes.</param>
/// <param name="Missing">The first step that was not completed in time; null if all were.</param>
/// <param name="IsDiskFull">Whether the copy refuses new data.</param>
internal sealed record CopyProof(
    uint Store, StoreCondition Condition, ProofStep? Missing = null, bool IsDiskFull = false)
{
    /// <summary>Whether a step has needed more than <see cref="Proof.QuickStepMax"/>.</summary>
    public bool IsSlow { get; init; }

    public bool Runs => Condition is StoreCondition.Ready or StoreCondition.Incomplete or StoreCondition.Unavailable;

    /// <summary>Whether a write gets through. The copy can still lack its vote, and older data.</summary>
    public bool Works => Runs && Missing is null;

    /// <summary>Catching up does not count, because no follower of a faulty leader can prove it.</summary>
    public bool HasOwnSteps => Runs && Missing is null or ProofStep.CatchUp;

    public bool TakesWrites => Works && !IsDiskFull;

    public bool IsComplete => Condition == StoreCondition.Ready;
}

/// <summary>What a member has shown for the link from one peer.</summary>
internal sealed record LinkProof(NodeId From, LinkResult Result)
{
    /// <inheritdoc cref="CopyProof.IsSlow"/>
    public bool IsSlow { get; init; }
}

/// <summary>The answer of one member. A store or link that it does not name has no proof.</summary>
internal sealed record Proof(NodeId Member, IReadOnlyList<CopyProof> Copies, IReadOnlyList<LinkProof> Links)
{
    /// <summary>The time for each step. They run side by side.</summary>
    public static readonly TimeSpan StepTimeMax = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time for each step of a spare member, beside round trips. An election and the writes after it need up to
    /// thirty steps in a row, if an upload meets a pass of the object store. They must end within ten seconds.
    /// </summary>
    public static readonly TimeSpan QuickStepMax = TimeSpan.FromMilliseconds(333);

    /// <summary>With placed content, the first upload also writes the ledger of copies, and awaits a lease.</summary>
    public static readonly TimeSpan QuickStepWithLedgerMax = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether it is drained, or tries to be, at the time of its answer.</summary>
    public bool MayStop { get; init; }

    public CopyProof? Of(StoreName store) => Copies.FirstOrDefault(copy => copy.Store == store.Number);

    public LinkResult? From(NodeId peer) => Links.FirstOrDefault(link => link.From == peer)?.Result;
}

using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>Collects the proofs of the members. Any thread may use it, and no call waits.</summary>
internal interface IProofSource
{
    /// <summary>The last verdict, however old it is; null before the first one.</summary>
    MemberVerdict? Last { get; }

    /// <summary>How often this node was asked to drain. A repeated command counts too.</summary>
    int Drains { get; }

    /// <summary>The default for a member that has told none.</summary>
    Standing StandingOf(NodeId member);

    /// <summary>Causes a new verdict.</summary>
    /// <param name="learner">A member that it must cover beside the voters, or none.</param>
    void Ask(NodeId learner = default);
}

using Synod.Contracts;
using Synod.Engine.Requests;

namespace Synod.Engine.Membership;

/// <summary>A change of the members that an operator asks for.</summary>
internal abstract record MemberChange;

/// <summary>Adds a member. It counts in no quorum before it has started and caught up.</summary>
/// <param name="PeerUrl">Where the other members will reach it.</param>
/// <param name="StaysLearner">Whether it becomes a voter only by <see cref="PromoteMember"/>.</param>
/// <param name="Name">Its name; empty to take the name with which it starts.</param>
internal sealed record AddMember(string PeerUrl, bool StaysLearner, string Name = "") : MemberChange;

/// <summary>Adds an instance that has found the cluster by itself, as a learner with this data directory.</summary>
/// <param name="Name">Its name. If a member has it, a number is added.</param>
/// <param name="PeerUrl">Where the other members reach it.</param>
/// <param name="Identity">The identity of a directory that has never been used.</param>
internal sealed record EnrolMember(string Name, string PeerUrl, DataIdentity Identity) : MemberChange;

/// <summary>Makes a learner a voter.</summary>
/// <param name="PublicId">The id that clients see.</param>
internal sealed record PromoteMember(ulong PublicId) : MemberChange;

/// <summary>Removes a member permanently.</summary>
/// <param name="PublicId">The id that clients see.</param>
internal sealed record RemoveMember(ulong PublicId) : MemberChange;

/// <summary>Changes the address of a member. It keeps its data and its vote.</summary>
/// <param name="PublicId">The id that clients see.</param>
/// <param name="PeerUrl">The new address.</param>
internal sealed record MoveMember(ulong PublicId, string PeerUrl) : MemberChange;

/// <summary>Why a <see cref="MemberChange"/> was not made.</summary>
internal enum MemberRefusal
{
    /// <summary>No member has this id.</summary>
    NotFound,

    /// <summary>Another member has this address.</summary>
    PeerUrlExists,

    /// <summary>Another member has this name.</summary>
    NameExists,

    /// <summary>The member votes already.</summary>
    NotLearner,

    /// <summary>The learner is not connected, is far behind, or has not proved that it can do the work.</summary>
    LearnerNotReady,

    /// <summary>The other connected voters would be no quorum.</summary>
    QuorumNeedsMember,

    /// <summary>The cluster has the most members.</summary>
    TooManyMembers,

    /// <summary>A store has not completed the previous change, or the voters lack their proofs.</summary>
    ChangeInProgress,

    /// <summary>Unused: the handshake refuses a version of Synod that cannot change members.</summary>
    UpgradeIncomplete,
}

/// <summary>A request to change the members.</summary>
/// <param name="change">The change.</param>
internal abstract class MemberChangeRequest(MemberChange change) : NodeRequest
{
    /// <summary>The change.</summary>
    public MemberChange Change { get; } = change;

    /// <summary>The change was chosen.</summary>
    /// <param name="list">The members right after it.</param>
    public abstract void Done(MemberList list);

    /// <summary>The change was not made.</summary>
    public abstract void Refused(MemberRefusal refusal);
}

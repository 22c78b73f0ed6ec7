using Synod.Paxos.Essential;
using Synod.Paxos.Practical;

namespace Synod.Paxos.External;

/// <summary>Sent to all members by a member that has completed phase 1: it leads under this ballot.</summary>
/// <param name="Ballot">The leader's ballot; its <see cref="Ballot.Node"/> is the sender.</param>
public readonly record struct Proclamation(Ballot Ballot);

/// <summary>The result of a step that can make its member the leader.</summary>
/// <param name="Accept">Phase 2a, if there is a value to propose.</param>
/// <param name="Proclamation">To be sent to all members, if this step has made an active member the leader.</param>
/// <param name="Change">The change of the leader, if there is one.</param>
public readonly record struct Outcome(Accept? Accept, Proclamation? Proclamation, LeaderChange? Change);

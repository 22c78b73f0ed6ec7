using Synod.Paxos.Essential;
using Synod.Paxos.Practical;

namespace Synod.Paxos.Functional;

/// <summary>Sent regularly by the leader to all members: it leads under this ballot and is alive.</summary>
/// <param name="Ballot">The leader's ballot; its <see cref="Ballot.Node"/> is the sender.</param>
public readonly record struct Heartbeat(Ballot Ballot);

/// <summary>The messages that a step or tick asks the host to send. Each part may be missing.</summary>
/// <param name="Prepare">Phase 1a, to all members, after its record.</param>
/// <param name="Accept">Phase 2a, to all members: the first time, or sent again.</param>
/// <param name="Heartbeat">To all members.</param>
/// <param name="Change">The change of the leader, if there is one.</param>
public readonly record struct Outcome(
    AfterWrite<MemberState, Prepare>? Prepare, Accept? Accept, Heartbeat? Heartbeat, LeaderChange? Change);

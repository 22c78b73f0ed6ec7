using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Playground;

/// <summary>
/// Tells whether a value can still be chosen in a <see cref="Sandbox"/>. Its ballots have no limit, so a search would
/// not end. Instead, every Accept that can carry the value arrives, and no other one. Then either a quorum has
/// accepted the value, or a new ballot must be free to propose it.
/// </summary>
internal static class ValueOutlook
{
    private static readonly QuorumSystem Quorums = Sandbox.Voters.Quorums;

    /// <summary>False is certain. True can be too hopeful while a ballot is in phase 1.</summary>
    /// <param name="run">The run.</param>
    /// <param name="text">A value that one of the proposers wants.</param>
    /// <param name="promisesLast">Whether an acceptor keeps its promise in a crash.</param>
    public static bool MayBeChosen(Sandbox run, string text, bool promisesLast)
    {
        if (run.Chosen.Contains(text))
        {
            return true;
        }
        var value = Value.FromText(text);
        var acceptors = run.AcceptorStates;
        foreach (var accepts in AcceptsFor(run, value).GroupBy(each => each.Ballot).OrderBy(each => each.Key))
        {
            var voters = run.VotersOf(accepts.Key, value);
            foreach (var (ballot, place) in accepts)
            {
                if (ballot >= (promisesLast ? acceptors[place].Promised : acceptors[place].AcceptedBallot))
                {
                    acceptors[place] = new AcceptorState(ballot, ballot, value);
                    voters = voters.With(place);
                }
            }
            if (Quorums.IsPhase2Quorum(voters))
            {
                return true;
            }
        }
        return SomeQuorumAllows(acceptors, value);
    }

    /// <summary>The Accepts in the network, and those that a ballot in phase 1 might send.</summary>
    private static IEnumerable<(Ballot Ballot, int Place)> AcceptsFor(Sandbox run, Value value) =>
    [
        .. from message in run.Network
           where message.Content is Accept accept && accept.Value == value
           select (message.Ballot, message.To - Sandbox.FirstAcceptor),
        .. from ballot in run.BallotsInPhase1
           from place in Enumerable.Range(0, Quorums.Voters)
           select (ballot, place),
    ];

    /// <summary>Whether some quorum would report no value, or this one under the highest ballot.</summary>
    private static bool SomeQuorumAllows(AcceptorState[] acceptors, Value value)
    {
        var highest = acceptors.Where(each => each.AcceptedValue == value)
            .Select(each => each.AcceptedBallot).DefaultIfEmpty(Ballot.None).Max();
        var asked = Enumerable.Range(0, acceptors.Length).Where(place => acceptors[place].AcceptedBallot <= highest);
        return Quorums.IsPhase1Quorum(asked.Aggregate(MemberSet.Empty, static (set, place) => set.With(place)));
    }
}

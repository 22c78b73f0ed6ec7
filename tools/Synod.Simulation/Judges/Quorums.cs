using Synod.Paxos;

namespace Synod.Simulation.Judges;

internal static class Quorums
{
    /// <summary>Whether some nodes include a phase-2 quorum of the voters.</summary>
    public static bool IsChosenBy(this Configuration configuration, IEnumerable<NodeId> nodes) =>
        configuration.Quorums.IsPhase2Quorum(nodes.Where(configuration.IsVoter)
            .Aggregate(MemberSet.Empty, (voters, voter) => voters.With(configuration.PlaceOf(voter))));
}

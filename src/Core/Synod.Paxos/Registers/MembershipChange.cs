namespace Synod.Paxos.Registers;

/// <summary>
/// The quorums while the members of registers change. There is no log that orders the change against the values, so
/// both configurations take part until every register was written under the new one.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// An acceptor that has adopted the new configuration never answers messages of the old one again. It refuses every
/// ballot up to the highest round that it had promised before, in all registers.
/// </item>
/// <item>
/// Phase 1 needs a phase-1 quorum of the new configuration, and a member of every quorum of the old one. These members
/// show every value that was chosen before, and ensure that the old configuration decides nothing any more.
/// Phase 2 needs a phase-2 quorum of the new configuration.
/// </item>
/// <item>
/// One node prepares and accepts every register. When all are done, phase 1 needs only the new configuration.
/// </item>
/// </list>
/// </remarks>
public static class MembershipChange
{
    /// <summary>
    /// The configuration until every register was written: the members of both, with the number of the new one.
    /// </summary>
    /// <param name="before">The configuration that ends.</param>
    /// <param name="after">The new one.</param>
    /// <exception cref="ArgumentException">Both together have too many members.</exception>
    public static Configuration Combine(Configuration before, Configuration after)
    {
        Check.That(after.Number > before.Number);
        NodeId[] members = [.. before.Voters.Union(after.Voters).Order()];
        // A node has one vote, so it cannot take part with two incarnations. It must leave before it joins again.
        Check.That(before.Voters.All(v => !after.IsVoter(v) || after.IncarnationOf(v) == before.IncarnationOf(v)));
        var voters = members.Select(
            v => new ConfigurationMember(v, (after.IsVoter(v) ? after : before).IncarnationOf(v), IsVoter: true));
        return new Configuration(after.Number, voters, new ChangingQuorums(before, after, members), default);
    }

    private sealed class ChangingQuorums(Configuration before, Configuration after, NodeId[] members)
        : QuorumSystem(members.Length)
    {
        private readonly int[] _before = [.. members.Select(before.PlaceOf)];
        private readonly int[] _after = [.. members.Select(after.PlaceOf)];

        public override int Phase1Size => Math.Max(before.Quorums.Phase1Size, after.Quorums.Phase1Size);

        public override int Phase2Size => after.Quorums.Phase2Size;

        public override bool IsPhase1Quorum(MemberSet set) =>
            MeetsEveryOldQuorum(set) && after.Quorums.IsPhase1Quorum(In(_after, set));

        public override bool IsPhase2Quorum(MemberSet set) => after.Quorums.IsPhase2Quorum(In(_after, set));

        internal override void Write(StateWriter writer) => Check.Fail("it is never the value of a decree");

        /// <summary>
        /// Half of an even number of voters is enough. With a whole old quorum, one lost disk during a change from two
        /// voters to three would stop the registers, and all further changes, permanently.
        /// </summary>
        private bool MeetsEveryOldQuorum(MemberSet set) =>
            In(_before, set).ComplementIn(MemberSet.First(before.Voters.Count)) is var others
            && !before.Quorums.IsPhase1Quorum(others) && !before.Quorums.IsPhase2Quorum(others);

        private static MemberSet In(int[] places, MemberSet set)
        {
            var result = MemberSet.Empty;
            for (var place = 0; place < places.Length; place++)
            {
                result = set.Contains(place) && places[place] >= 0 ? result.With(places[place]) : result;
            }
            return result;
        }
    }
}

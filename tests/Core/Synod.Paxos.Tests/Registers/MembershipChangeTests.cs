using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public class MembershipChangeTests
{
    [Checklist("38")]
    [Theory]
    [InlineData("1 2 3", "1 2 4")]
    [InlineData("1 2 3", "1 2 3 4 5")]
    [InlineData("1 2 3 4 5", "2 3 5")]
    [InlineData("1 2 3", "4 5 6")]
    [InlineData("1", "2")]
    [InlineData("1 2", "1 2 3")]
    [InlineData("1 2 3 4", "1 2 3")]
    [InlineData("1 2 3 4", "4 5 6")]
    public void While_members_change_phase_1_sees_every_value_that_either_configuration_can_have_chosen(
        string before, string after)
    {
        var (old, next) = (Members(1, before), Members(2, after));
        var both = MembershipChange.Combine(old, next);
        Assert.Equal(2UL, both.Number);
        var all = 1u << both.Voters.Count;
        var quorums = 0;
        for (var first = 0u; first < all; first++)
        {
            if (!both.Quorums.IsPhase1Quorum(new MemberSet(first)))
            {
                continue;
            }
            quorums++;
            for (var second = 0u; second < all; second++)
            {
                var isChosen = both.Quorums.IsPhase2Quorum(new MemberSet(second))
                    || old.Quorums.IsPhase2Quorum(PlacesIn(old, both, second));
                Assert.True(!isChosen || (first & second) != 0, $"{first:b} misses {second:b}");
            }
        }
        Assert.True(quorums > 0);
        Assert.True(both.Quorums.IsPhase2Quorum(new MemberSet(all - 1)));
    }

    /// <summary>The old members must not be able to choose a value that the new ones do not hold.</summary>
    [Fact]
    public void Phase_2_needs_a_quorum_of_the_new_members()
    {
        var both = MembershipChange.Combine(Members(1, "1 2 3"), Members(2, "1 4 5"));
        Assert.False(both.Quorums.IsPhase2Quorum(new MemberSet(0b00111)));
        Assert.True(both.Quorums.IsPhase2Quorum(new MemberSet(0b11000)));
    }

    private static Configuration Members(ulong number, string members)
    {
        NodeId[] voters = [.. members.Split(' ').Select(static member => new NodeId(uint.Parse(member, null)))];
        return new Configuration(number, voters, QuorumSystem.Majority(voters.Length));
    }

    private static MemberSet PlacesIn(Configuration configuration, Configuration both, uint set)
    {
        var places = MemberSet.Empty;
        for (var place = 0; place < both.Voters.Count; place++)
        {
            var own = configuration.PlaceOf(both.Voters[place]);
            places = (set >> place & 1) != 0 && own >= 0 ? places.With(own) : places;
        }
        return places;
    }
}

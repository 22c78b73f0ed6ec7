using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

/// <summary>
/// Explores every short history that can follow the copying of n1's directory, and then starts the copy beside every
/// set of running members. See docs/internals/algorithms/founding-and-directories-that-went-back-in-time.md.
/// </summary>
public sealed class RollCallTests
{
    private const int StepsMax = 4;
    private const int MembersMax = 5;

    private static readonly NodeId Self = new(1);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_copy_that_has_lost_a_vote_never_starts(int founders)
    {
        var histories = Histories(founders);

        Assert.True(histories.Count > 20, $"only {histories.Count} histories");
        Assert.All(histories.Where(static each => each.HasVoted), each => Assert.False(each.AnyStart(follows: true)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_copy_that_asks_only_its_own_list_loses_a_vote() =>
        Assert.Contains(Histories(founders: 3), static each => each.HasVoted && each.AnyStart(follows: false));

    [Fact]
    [Trait("Category", "Slow")]
    public void A_copy_that_has_lost_nothing_starts_beside_all_voters() => Assert.All(
        Histories(founders: 3).Where(static each => each.Witnesses.Length == 0 && !each.HasLostDisk
            && each.Lists[^1].Find(Self) is not null && each.Lists[^1].Members.Count > 1),
        static each => Assert.True(each.AnyStart(follows: true)));

    private static DataIdentity IdentityOf(NodeId member) => new(member.Number);

    private static List<History> Histories(int founders)
    {
        var ids = Enumerable.Range(1, founders).Select(static number => new NodeId((uint)number)).ToList();
        var first = MemberList.Of(
            1, ids.ConvertAll(static id => new InitialMember(id, $"n{id}", ["u"])), ids.ConvertAll(IdentityOf));
        List<History> all = [new([first], new int[MembersMax + StepsMax], [], null, NodeId.None)];
        for (var (from, step) = (0, 0); step < StepsMax; step++)
        {
            var next = all[from..].SelectMany(static history => history.Successors()).ToList();
            from = all.Count;
            all.AddRange(next.DistinctBy(static history => history.Key));
        }
        return all;
    }

    /// <param name="Lists">The chosen lists. The copy has the first.</param>
    /// <param name="Known">By member: the place of the newest list that it has stored.</param>
    /// <param name="Witnesses">The members that have been in a quorum with the original.</param>
    /// <param name="VotedIn">The list of the original's last vote; null once a later list has had a quorum.</param>
    /// <param name="Wiped">The other member that has lost its disk, or none.</param>
    private sealed record History(MemberList[] Lists, int[] Known, NodeId[] Witnesses, int? VotedIn, NodeId Wiped)
    {
        public bool HasVoted => VotedIn is not null;

        public bool HasLostDisk => Wiped != NodeId.None;

        public string Key =>
            $"{string.Join(';', Lists.AsEnumerable())} {string.Concat(Known)} {string.Concat(Witnesses.Order())} "
            + $"{VotedIn} {Wiped}";

        /// <summary>A quorum chooses a write or a change. Its members can crash before they learn the change.</summary>
        public IEnumerable<History> Successors()
        {
            var list = Lists[^1];
            var voters = list.Voters.Voters.Where(voter => voter != Wiped).ToList();
            foreach (var quorum in Subsets(voters).Where(set => set.Count == (list.Voters.Voters.Count / 2) + 1))
            {
                var chosen = this with
                {
                    Known = [.. Known.Select((known, id) => quorum.Contains(new((uint)id)) ? Lists.Length - 1 : known)],
                    Witnesses = quorum.Contains(Self) ? [.. Witnesses.Union(quorum)] : Witnesses,
                    VotedIn = quorum.Contains(Self) || VotedIn == Lists.Length - 1 ? Lists.Length - 1 : null,
                };
                yield return chosen;
                foreach (var next in ChangesOf(list))
                {
                    yield return chosen with { Lists = [.. Lists, next] };
                }
            }
            foreach (var member in list.Members.Where(member => !HasLostDisk && member.Id != Self))
            {
                yield return this with { Wiped = member.Id };
            }
        }

        /// <summary>Whether the copy starts beside any set of running members, and none of them refuses it.</summary>
        public bool AnyStart(bool follows) =>
            Subsets([.. Lists.SelectMany(static list => list.Voters.Voters).Distinct().Where(static id => id != Self)])
                .Any(running => Starts(running, follows));

        private static IEnumerable<List<NodeId>> Subsets(List<NodeId> all) => Enumerable.Range(0, 1 << all.Count)
            .Select(bits => all.Where((_, place) => (bits & (1 << place)) != 0).ToList());

        private static IEnumerable<MemberList> ChangesOf(MemberList list)
        {
            if (list.Members.Count < MembersMax)
            {
                var added = list.NewMember($"n{list.HighestId.Number + 1}", "u", MemberRole.Voter);
                yield return list.With(added with { Incarnation = 2, Identity = IdentityOf(added.Id) });
            }
            foreach (var member in list.Members.Where(_ => list.Members.Count > 1))
            {
                yield return list.Without(member);
            }
        }

        private bool Starts(List<NodeId> running, bool follows)
        {
            var roll = new RollCall(Self, IdentityOf(Self), Lists[0]);
            List<NodeId> asked = [];
            while (roll.Others.FirstOrDefault(each => running.Except(asked).Contains(each.Id)) is { Id: var member })
            {
                asked.Add(member);
                if (member != Wiped && Witnesses.Contains(member))
                {
                    return false;
                }
                var list = Lists[follows ? Known[member.Number] : 0];
                roll.Take(member == Wiped ? new DataIdentity(99) : IdentityOf(member), list);
            }
            return !roll.IsInDoubt(trustsSilence: false);
        }
    }
}

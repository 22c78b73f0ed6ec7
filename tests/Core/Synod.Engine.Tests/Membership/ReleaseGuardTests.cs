using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Membership;

/// <summary>The guard belongs to n3. The last announcement of n1 is given, and n2 is connected.</summary>
public sealed class ReleaseGuardTests
{
    private static readonly NodeId First = new(1);
    private static readonly NodeId Second = new(2);

    private readonly ReleaseGuard _guard = new();

    [Theory]
    [InlineData(FeatureLevel.Membership, LinkLevel.Predecessor, true)]
    [InlineData(FeatureLevel.Transactions, LinkLevel.Predecessor, true)]
    [InlineData(FeatureLevel.Transactions, LinkLevel.Own, false)]
    [InlineData(FeatureLevel.Horizons, LinkLevel.Predecessor, false)]
    public void Only_three_releases_are_refused(FeatureLevel first, uint second, bool isRefused)
    {
        _guard.LinkUp(Second, second);

        _guard.Decide(MembersWith(first));

        Assert.Equal(isRefused, _guard.Refusal is not null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_old_announcement_counts_only_if_its_member_has_no_link(bool losesLink)
    {
        _guard.LinkUp(First, LinkLevel.Predecessor);
        _guard.LinkUp(Second, LinkLevel.Predecessor);
        if (losesLink)
        {
            _guard.LinkDown(First);
        }

        _guard.Decide(MembersWith(FeatureLevel.Transactions));

        Assert.Equal(losesLink, _guard.Refusal is not null);
    }

    private static Member[] MembersWith(FeatureLevel first) =>
        [new(First, 1, "n1", [], []) { Level = first }, new(Second, 2, "n2", [], []), new(new(3), 3, "n3", [], [])];
}

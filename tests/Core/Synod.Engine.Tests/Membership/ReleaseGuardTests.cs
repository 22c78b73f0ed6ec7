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

        Assert.Equal(isRefused, _guard.RefusalOf(MembersWith(first)) is not null);
    }

    [Fact]
    public void An_old_announcement_counts_only_while_its_member_has_no_link()
    {
        var members = MembersWith(FeatureLevel.Transactions);
        _guard.LinkUp(First, LinkLevel.Predecessor);
        _guard.LinkUp(Second, LinkLevel.Predecessor);
        Assert.Null(_guard.RefusalOf(members));

        _guard.LinkDown(First);

        Assert.Contains("Upgrade n1 to 0.3.0", _guard.RefusalOf(members), StringComparison.Ordinal);
    }

    private static Member[] MembersWith(FeatureLevel first) =>
        [new(First, 1, "n1", [], []) { Level = first }, new(Second, 2, "n2", [], []), new(new(3), 3, "n3", [], [])];
}

using System.Text;
using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A change of members moves registers in pages, by the rules of single rounds.</summary>
public sealed class PageMoveTests
{
    private const string Payload = "0123456789012345678";

    /// <summary>The key and the payload. The register of this function keeps the payload also as an outcome.</summary>
    private const int DataBytes = 12 + (2 * 19);

    private static readonly RegisterOptions Options = new() { CatchUpEvery = TimeSpan.FromHours(1) };

    /// <summary>One of them runs the rescan.</summary>
    public static TheoryData<int> OldVoters => [1, 2, 3];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(300, "set")]
    [InlineData(3000, "set")]
    [InlineData(3000, "ttl 100000")]
    public void A_new_voter_costs_at_most_three_times_the_data(int keys, string change)
    {
        var cluster = new TestCluster(3, Options, spares: 1).Filled(keys, $"{change} {Payload}");
        cluster.Pass(100);

        var bytes = cluster.BytesOf(() =>
        {
            cluster.ChangeMembers(1, 2, 3, 4);
            cluster.CompleteChange();
            cluster.Pass(500);
        });

        Assert.Equal(keys, cluster[4].Count);
        Assert.InRange(bytes, keys * Payload.Length, 3 * keys * DataBytes);
    }

    [Theory]
    [MemberData(nameof(OldVoters))]
    public void A_page_does_not_bring_back_the_old_value_of_its_sender(int behind) =>
        AssertMoves("key:00000001", behind);

    [Theory]
    [MemberData(nameof(OldVoters))]
    public void A_register_that_the_sender_of_a_page_lacks_moves_too(int behind) => AssertMoves("new", behind);

    [Fact]
    public void A_page_does_not_bring_back_a_dead_value()
    {
        var options = Options with { RemoveAfter = TimeSpan.FromMilliseconds(20), WaitingTombstonesMax = 1 };
        var cluster = new TestCluster(3, options, spares: 2).Filled(1);
        cluster.Network.Isolate(new NodeId(3));
        cluster.Change(1, "key:00000000", "delete");
        cluster.Run(() => cluster[1].Count + cluster[2].Count == 0);
        cluster.ChangeMembers(3, 4);
        cluster.Network.Rejoin(new NodeId(3));
        cluster.CompleteChange();
        Assert.Null(cluster.Read(4, "key:00000000"));
    }

    [Theory]
    [InlineData((byte)MessageKind.PreparePage)]
    [InlineData((byte)MessageKind.PagePromised)]
    [InlineData((byte)MessageKind.AcceptPage)]
    [InlineData((byte)MessageKind.PageAccepted)]
    public void Single_rounds_replace_a_lost_page(byte lost)
    {
        var cluster = new TestCluster(spares: 1).Filled(5);
        cluster.Network.Passes = (_, _, packet) => Costs.FirstKindOf(packet) != (MessageKind)lost;
        cluster.ChangeMembers(1, 2, 3, 4);
        cluster.CompleteChange();
        Assert.NotNull(cluster[4].Table.Find("key:00000004"u8).AcceptedValue);
    }

    [Fact]
    public void The_sender_of_a_page_counts_its_own_votes_only_when_they_are_durable()
    {
        var cluster = new TestCluster(1, spares: 1).Filled(5);
        cluster.Network.Passes = (_, _, packet) =>
        {
            if (Costs.FirstKindOf(packet) == MessageKind.AcceptPage)
            {
                cluster.StalledDisks.Add(1);
            }
            return true;
        };

        cluster.ChangeMembers(1, 2);
        cluster.Run(() => cluster.StalledDisks.Count > 0);
        cluster.Pass(100);

        Assert.Equal(0, cluster[1].Membership.Rewritten);
        cluster.StalledDisks.Clear();
        cluster.CompleteChange();
        Assert.Equal(5, cluster[1].Membership.Rewritten);
    }

    private static void AssertMoves(string key, int behind)
    {
        var cluster = new TestCluster(spares: 1).Filled(5);
        cluster.Without(behind, () => cluster.Change((behind % 3) + 1, key, "set newer"));
        cluster.ChangeMembers(1, 2, 3, 4);
        cluster.CompleteChange();
        Assert.True(cluster[4].Table.Find(Encoding.UTF8.GetBytes(key)).AcceptedValue?.Span.EndsWith("newer"u8));
    }
}

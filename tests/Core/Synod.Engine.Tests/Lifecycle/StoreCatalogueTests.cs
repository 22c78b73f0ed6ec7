using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

public sealed class StoreCatalogueTests
{
    /// <summary>The voters have changed under the number 2.</summary>
    private static readonly MemberList Four = Lists.Founded(3).Grown();

    [Fact]
    public void A_store_that_has_followed_the_voters_does_not_hide_one_that_has_not()
    {
        StoreReport[] reports =
            [Report(1, Registers(2), Objects(1)), Report(2, Registers(2)), Report(3, Registers(2)), Report(4)];
        Assert.True(new StoreCatalogue(reports).NeedsPreviousVoters(Four));
        reports[0] = Report(1, Registers(2), Objects(2));
        Assert.False(new StoreCatalogue(reports).NeedsPreviousVoters(Four));
    }

    [Fact]
    public void The_voters_change_only_when_a_majority_has_named_its_stores()
    {
        StoreReport[] reports = [Report(1), Report(2), new(new NodeId(3), null)];
        Assert.True(new StoreCatalogue(reports).NeedsPreviousVoters(Four));
        reports[2] = Report(3);
        Assert.False(new StoreCatalogue(reports).NeedsPreviousVoters(Four));
    }

    [Fact]
    public void A_new_member_gets_its_vote_only_when_it_runs_every_store()
    {
        var list = Lists.Founded(3).Grown(MemberRole.Joining);
        Assert.Null(Next(Registers(0)));
        Assert.Null(Next(Registers(0), StoreStatus.Unsupported(StoreName.Objects)));
        Assert.Equal("n1, n2, n3, n4", Next(Registers(0), Objects(0))!.ToString());

        MemberList? Next(params StoreStatus[] ofNewMember) => LeaderSteps.Next(
            new MembershipView(list, [.. list.Members.Select(member => member.Id)])
            {
                Stores = new StoreCatalogue([Report(1, Registers(1), Objects(1)), Report(4, ofNewMember)]),
            });
    }

    [Fact]
    public void A_member_that_names_another_store_under_the_number_of_a_running_one_is_unready_alone()
    {
        var real = new StoreStatus(new StoreName(1, "main", HasLog: true), StoreCondition.Ready);
        var wrong = new StoreStatus(new StoreName(1, "other", HasLog: true), StoreCondition.Incomplete);
        var catalogue = new StoreCatalogue([Report(1, wrong), Report(2, real), Report(3, real)]);
        Assert.Equal([real.Store], catalogue.Stores);
        Assert.True(catalogue.IsReadyOn(new NodeId(2)));
        Assert.True(catalogue.IsLackedBy(new NodeId(1)));
    }

    [Fact]
    public void A_new_log_is_founded_when_all_voters_are_there_and_counts_once_it_exists()
    {
        var (list, name) = (Lists.Founded(3), new StoreName(1, "main", HasLog: true));
        var wanted = new StoreStatus(name, StoreCondition.Incomplete) { AwaitsFounding = true };
        Assert.Empty(new StoreCatalogue([Report(1, wanted), Report(2)]).ToFound(list));
        var complete = new StoreCatalogue([Report(1, wanted), Report(2), Report(3)]);
        Assert.Equal([name], complete.ToFound(list));
        Assert.Empty(complete.Stores);
        Assert.Equal(
            [name], new StoreCatalogue([Report(1, wanted), Report(2, wanted with { AwaitsFounding = false })]).Stores);
    }

    [Fact]
    public void A_cut_report_is_refused()
    {
        StoreStatus[] stores =
        [
            new(new StoreName(3, "counter", HasLog: true), StoreCondition.Incomplete) { AwaitsFounding = true },
            Objects(9) with { NeedsLogin = true },
        ];
        var bytes = StoreReportPacket.Write(stores);
        Assert.Equal(stores, StoreReportPacket.Read(bytes));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(StoreReportPacket.Read(bytes[..length])));
    }

    [Fact]
    public void A_connected_peer_gets_the_report_of_all_stores()
    {
        var (links, board) = (new ScriptedPeers(), new MemberBoard(static () => { }));
        var sent = new Dictionary<NodeId, byte[]>();
        links.OnSent = sent.Add;
        var exchange = new StoreExchange(
            new NodeOptions { Self = new NodeId(1), ClusterId = 7, Identity = new(1), Members = [] }, board, links);
        board.Report([Registers(2), Objects(1)]);
        exchange.LinkUp(new NodeId(3));
        exchange.Turn(new Instant(1), Four);
        Assert.Equal([Registers(2), Objects(1)], StoreReportPacket.Read(sent[new NodeId(3)])!);
    }

    private static StoreReport Report(uint member, params StoreStatus[] stores) => new(new NodeId(member), stores);

    private static StoreStatus Registers(ulong under) =>
        new(StoreName.Registers, StoreCondition.Ready) { WrittenUnder = under };

    private static StoreStatus Objects(ulong under) =>
        new(StoreName.Objects, StoreCondition.Ready) { WrittenUnder = under };
}

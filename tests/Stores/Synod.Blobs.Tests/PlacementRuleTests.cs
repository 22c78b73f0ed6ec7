using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

public sealed class PlacementRuleTests
{
    private static readonly byte[] Content = [1];

    /// <summary>Without a layout, the copies on the voters would count, whatever the owners have.</summary>
    [Fact]
    public void A_new_process_reads_the_layout_before_its_first_upload_and_only_then()
    {
        var cluster = new PlacedNodes(3);
        var (member, reads) = (cluster.Members[1], 0);
        var keeper = new LayoutKeeper(member.Node);

        cluster.Run(member, async _ =>
        {
            Assert.Equal(cluster.View.Layout!.Number, (await keeper.KnownAsync())?.Number);
            member.Before = _ =>
            {
                reads++;
                return null;
            };
            await keeper.KnownAsync();
            Assert.Equal(0, reads);
        });
    }

    [Fact]
    public void A_voter_that_wants_three_copies_repairs_its_disk_although_the_cluster_never_agrees()
    {
        var cluster = new PlacedNodes(3, agreed: ContentCopies.Unset, wanted: ContentCopies.Three);
        var chunk = cluster.Put(cluster.Members[0], Content);
        cluster.Wait(seconds: 1);
        Assert.True(cluster.Members[2].Disk.Remove(chunk));

        cluster.Wait(seconds: 60);

        Assert.Contains(chunk, cluster.Members[2].Disk);
    }

    [Fact]
    public void Full_registers_still_take_the_next_layout()
    {
        var cluster = new PlacedNodes(4);
        cluster.Members[0].Before = static request =>
            request is ChangeRequest { IgnoresMemoryLimit: false } ? RegisterFailure.NoMemory : null;

        cluster.Remove(cluster.Members[3]);
        cluster.Wait(seconds: 5);

        Assert.Equal(3, cluster.View.Layout!.Holders.Count);
    }

    [Fact]
    public void A_handover_sends_the_chunk_to_the_owners_that_lack_it_and_then_deletes_it()
    {
        var cluster = new PlacedNodes(4);
        var giver = cluster.Members[3];
        var content = cluster.ForeignTo(giver);
        giver.Disk[ChunkId.Of(content)] = content;

        cluster.Run(giver, async node =>
        {
            var handover = new Handover(node);
            handover.Begin(node.Placement.Layout!, isLast: false, [ChunkId.Of(content)]);
            Assert.True(handover.IsDue);
            Assert.True(await handover.RunAsync());
            Assert.False(handover.IsDue);
        });

        Assert.Equal([1, 1, 1, 0], cluster.Members.Select(static member => member.Disk.Count));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_store_reports_a_full_disk_whatever_the_order_of_the_failures(uint full)
    {
        var cluster = new ScriptedCluster
        {
            Answer = (peer, _) => peer.Number == full ? ChunkStatus.NoSpace : ChunkStatus.Failed,
        };
        var layout = new Layout(1, [.. Enumerable.Range(1, 3).Select(static n => new Holder(new((uint)n), 1))], null);
        var request = new ChunkPacket(ChunkMessage.Keep, ChunkId.Of(Content), Content);

        cluster.Run(async () =>
        {
            // A holder is asked only when its link is up and it has reported.
            await cluster.Node.Actor.DelayAsync(TimeSpan.FromSeconds(1));
            var report = new HolderReport(ContentCopies.Unset, "", null, new()).ToPacket();
            Assert.All(layout.Holders, holder => Assert.True(cluster.Node.Placement.Reports.Take(
                new PeerEvent(PeerEventKind.Frame, holder.Id, PeerLane.Control, report, default, null))));
            var round = new PlacedCopies(cluster.Node, layout, request, static () => false).Begin();
            Assert.Equal(ChunkStatus.NoSpace, await round.Result);
        });
    }

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("a", "b", false)]
    [InlineData("a", "", false)]
    [InlineData("", "", false)]
    public void Two_members_share_a_zone_only_if_both_name_it(string one, string other, bool shares) =>
        Assert.Equal(shares, new Holder(new NodeId(1), 1, one).SharesZoneWith(new Holder(new NodeId(2), 1, other)));

    [Fact]
    public void A_view_with_a_silent_member_or_without_members_lacks_reports()
    {
        var report = new HolderReport(ContentCopies.Three, "", new ChunkSpace(1, 9), new()) { Ledger = 1 };

        Assert.True(ViewOf(report, report).HasAllReports);
        Assert.False(ViewOf(report, null).HasAllReports);
        Assert.False(ViewOf().HasAllReports);
    }

    /// <summary>No member could read it.</summary>
    [Fact]
    public void No_layout_is_written_without_a_holder() => Assert.Null(ViewOf().NextLayout());

    [Fact]
    public void A_pass_counts_the_chunks_that_it_has_collected()
    {
        var cluster = new ScriptedCluster();
        cluster.Run(() => cluster.PutAsync(chunks: 1));
        cluster.Disk[ChunkId.Of(Content)] = Content;

        cluster.Run(cluster.PassAsync);
        cluster.Run(cluster.PassAsync);

        Assert.Equal((1, 1), (cluster.Disk.Count, cluster.Node.Counters.Collected));
    }

    private static PlacementView ViewOf(params HolderReport?[] reports)
    {
        HeardMember[] members =
            [.. reports.Select(static (report, i) => new HeardMember(new(new((uint)i + 1), true, false), report))];
        var roll = new MemberRoll(1, 7, ContentCopies.Three, [.. members.Select(static member => member.Listed)]);
        return new PlacementView(roll, members, null, TimeSpan.FromMinutes(10));
    }
}

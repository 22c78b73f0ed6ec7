using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>Passes, handovers and drains with three copies.</summary>
[Trait("Category", "Slow")]
public sealed class ShareTests
{
    [Fact]
    public void A_chunk_with_two_copies_lowers_the_status_until_it_has_three()
    {
        var cluster = new PlacedNodes(3);
        Assert.Equal(2, cluster.FailuresTolerated);
        using var upload = cluster.Members[0].Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));

        cluster.Members[2].FailsWrites = true;
        cluster.Run(cluster.Members[0], _ => upload.AddAsync(new byte[] { 1 }));
        cluster.Wait(seconds: 2);
        Assert.Equal(1, cluster.FailuresTolerated);
        cluster.Wait(seconds: 25);
        Assert.Equal(1, cluster.FailuresTolerated);

        cluster.Members[2].FailsWrites = false;
        cluster.Wait(seconds: 25);
        cluster.Run(cluster.Members[0], _ => PlacedNodes.CommitAsync(upload));
        Assert.Equal(2, cluster.FailuresTolerated);
        Assert.Single(cluster.Members[2].Disk);
    }

    [Fact]
    public void The_status_never_counts_a_copy_that_is_still_on_its_way()
    {
        var (cluster, disk) = (new PlacedNodes(3), new TaskCompletionSource());
        cluster.Put(cluster.Members[1], [1]);
        Assert.Equal(2, cluster.Members[1].FailuresTolerated);
        cluster.Members[2].Stall = disk.Task;
        cluster.Put(cluster.Members[1], [2]);
        Assert.Equal(1, cluster.Members[1].FailuresTolerated);
        cluster.Wait(seconds: 5);
        Assert.Equal(1, cluster.FailuresTolerated);
        disk.SetResult();
        cluster.Wait(seconds: 3);
        Assert.Equal(2, cluster.FailuresTolerated);
    }

    [Fact]
    public void A_late_copy_still_counts_when_the_member_of_its_upload_has_died()
    {
        var cluster = new PlacedNodes(3);
        cluster.Members[2].Stall = new TaskCompletionSource().Task;
        cluster.Put(cluster.Members[1], [1]);
        cluster.Kill(cluster.Members[1]);
        cluster.Wait(seconds: 1);
        Assert.Equal(0, cluster.FailuresTolerated);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void No_status_counts_the_copy_of_an_owner_that_only_the_upload_cannot_reach(bool dies, int tolerated)
    {
        var cluster = new PlacedNodes(3);
        var (third, uploader, owner) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        PlacedNodes.Link(uploader, owner, PeerEventKind.LinkDown);
        cluster.Wait(seconds: 1);
        cluster.Put(uploader, [1]);
        Assert.Empty(owner.Disk);
        cluster.Run(third, node => node.Actor.DelayAsync(TimeSpan.Zero));
        third.Node.Placement.Exchange(third.Node.Environment.Placement!);
        Assert.Equal(1, cluster.FailuresTolerated);

        cluster.Wait(seconds: 5);
        if (dies)
        {
            cluster.Kill(uploader);
        }
        cluster.Wait(seconds: 4);
        Assert.Equal(tolerated, cluster.FailuresTolerated);

        if (!dies)
        {
            PlacedNodes.Link(uploader, owner, PeerEventKind.LinkUp);
        }
        cluster.Wait(seconds: 25);
        Assert.Single(owner.Disk);
        Assert.Equal(tolerated + 1, cluster.FailuresTolerated);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_upload_outlasts_a_broken_link_to_one_voter(int through)
    {
        var cluster = new PlacedNodes(4);
        var uploader = cluster.Members[through];
        using var upload = uploader.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        cluster.Run(uploader, _ => upload.AddAsync(new byte[] { 1 }));

        PlacedNodes.Link(uploader, cluster.Members[2], PeerEventKind.LinkDown);
        cluster.Wait(seconds: 50);
        cluster.Run(uploader, _ => PlacedNodes.CommitAsync(upload));

        Assert.Equal(3, cluster.Members.Sum(static member => member.Disk.Count));
    }

    [Fact]
    public void An_owner_that_was_cut_off_doubts_its_share_although_the_others_have_forgotten_their_uploads()
    {
        var (cluster, disk) = (new PlacedNodes(3), new TaskCompletionSource());
        var owner = cluster.Members[2];
        cluster.Members[..2].ForEach(member => PlacedNodes.Link(member, owner, PeerEventKind.LinkDown));
        cluster.Wait(seconds: 1);
        cluster.Put(cluster.Members[0], [1]);
        var restarted = cluster.Members[..2].ConvertAll(cluster.Restart);
        PlacedNodes.Link(restarted[0], restarted[1], PeerEventKind.LinkUp);
        cluster.Wait(seconds: 3);

        owner.Stall = disk.Task;
        restarted.ForEach(member => PlacedNodes.Link(member, owner, PeerEventKind.LinkUp));
        cluster.Wait(seconds: 4);
        Assert.Empty(owner.Disk);
        Assert.Equal(1, cluster.FailuresTolerated);
        disk.SetResult();
        cluster.Wait(seconds: 2);
        Assert.Equal(2, cluster.FailuresTolerated);
    }

    [Fact]
    [Checklist("11")]
    public void A_member_that_cannot_list_its_disk_is_not_drained()
    {
        var cluster = new PlacedNodes(4);
        var (removed, content) = (cluster.Members[3], cluster.ForeignTo(cluster.Members[0]));
        using var upload = cluster.Members[0].Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        cluster.Run(cluster.Members[0], _ => upload.AddAsync(content));
        cluster.Wait(seconds: 1);
        removed.FailsListings = true;
        cluster.Remove(removed);
        cluster.Wait(seconds: 10);
        Assert.Empty(cluster.View.Released);
        removed.FailsListings = false;
        cluster.Wait(seconds: 25);
        Assert.Equal([removed.Id], cluster.View.Released);
        Assert.Single(cluster.Members[0].Disk);
    }

    [Fact]
    [Checklist("11")]
    public void Content_that_is_passed_on_must_match_the_address_of_the_request()
    {
        var (content, other) = (new byte[] { 1 }, new byte[] { 2 });
        var request = new ChunkPacket(ChunkMessage.Read, ChunkId.Of(content));
        Assert.True(request.IsContentOf(request.AnswerWith(content)));
        Assert.False(request.IsContentOf(request.AnswerWith(content) with { Content = other }));
        Assert.False(request.IsContentOf((request with { Id = ChunkId.Of(other) }).AnswerWith(other)));
    }

    [Fact]
    public void A_handover_does_not_wait_again_for_an_owner_that_restarts_after_it_has_fetched_its_share()
    {
        var (cluster, disk) = (new PlacedNodes(4), new TaskCompletionSource());
        var (late, removed) = (cluster.Members[0], cluster.Members[3]);
        cluster.Put(late, cluster.ForeignTo(late));
        cluster.Wait(seconds: 1);
        late.Stall = disk.Task;
        cluster.Remove(removed);
        cluster.Wait(seconds: 8);
        Assert.Single(removed.Disk);

        var restarted = cluster.Restart(cluster.Members[2]);
        restarted.Before = static _ => RegisterFailure.NoQuorum;
        cluster.Members.ForEach(member => PlacedNodes.Link(member, restarted, PeerEventKind.LinkUp));
        cluster.Wait(seconds: 1);
        disk.SetResult();
        cluster.Wait(seconds: 5);

        Assert.Equal(0, restarted.Node.Counters.Passes);
        Assert.Empty(removed.Disk);
        Assert.Single(late.Disk);
    }

    /// <summary>The member that decides restarts too, so it cannot remember what the others have reported.</summary>
    [Fact]
    public void A_dead_member_leaves_although_the_holders_never_have_their_shares_at_the_same_time()
    {
        var (cluster, disk) = (new PlacedNodes(4), new TaskCompletionSource());
        var (late, dead) = (cluster.Members[1], cluster.Members[3]);
        cluster.Put(late, cluster.ForeignTo(late));
        cluster.Wait(seconds: 1);
        late.Stall = disk.Task;
        cluster.Remove(dead);
        cluster.Kill(dead);
        cluster.Wait(seconds: 8);

        var restarted = cluster.Restart(cluster.Members[2]);
        restarted.Before = static _ => RegisterFailure.NoQuorum;
        cluster.Members.ForEach(member => PlacedNodes.Link(member, restarted, PeerEventKind.LinkUp));
        var leader = cluster.Restart(cluster.Members[0]);
        cluster.Members.ForEach(member => PlacedNodes.Link(member, leader, PeerEventKind.LinkUp));
        cluster.Wait(seconds: 12);
        Assert.Empty(cluster.View.Released);
        disk.SetResult();
        cluster.Wait(seconds: 10);

        Assert.Equal(0, restarted.Node.Counters.Passes);
        Assert.Equal([dead.Id], cluster.View.Released);
    }

    [Fact]
    public void A_dead_member_stays_if_a_holder_that_had_its_share_misses_a_chunk_now()
    {
        var cluster = new PlacedNodes(4);
        var dead = cluster.Members[3];
        cluster.Put(cluster.Members[0], [1]);
        cluster.Wait(seconds: 1);
        cluster.Remove(dead);
        cluster.Kill(dead);
        cluster.Wait(seconds: 15);
        Assert.Equal([dead.Id], cluster.View.Released);

        cluster.Members.ForEach(static member => member.Disk.Clear());
        cluster.Wait(seconds: 25);

        Assert.Empty(cluster.View.Released);
    }

    [Fact]
    public void A_chunk_that_no_member_has_delays_no_drain()
    {
        var cluster = new PlacedNodes(4);
        cluster.Put(cluster.Members[0], [1]);
        cluster.Wait(seconds: 1);
        cluster.Members.ForEach(static member => member.Disk.Clear());

        cluster.Remove(cluster.Members[3]);
        cluster.Wait(seconds: 10);

        Assert.Equal(0, cluster.FailuresTolerated);
        Assert.Equal([cluster.Members[3].Id], cluster.View.Released);
    }

    [Fact]
    public void The_log_names_an_object_that_keeps_a_dead_member_in_the_list()
    {
        var cluster = new PlacedNodes(4);
        cluster.Put(cluster.Members[0], [1]);
        cluster.Wait(seconds: 1);
        cluster.Members[..3].ForEach(static member => member.Disk.Clear());

        cluster.Remove(cluster.Members[3]);
        cluster.Kill(cluster.Members[3]);
        cluster.Wait(seconds: 15);

        Assert.Empty(cluster.View.Released);
        Assert.Contains(cluster.Warnings, static line => line.StartsWith("b/k lacks", StringComparison.Ordinal));
    }

    [Fact]
    [Checklist("37")]
    public void A_removed_member_takes_and_confirms_no_chunk()
    {
        var cluster = new PlacedNodes(4);
        var (removed, content) = (cluster.Members[3], new byte[] { 1 });
        var keep = new ChunkPacket(ChunkMessage.Keep, ChunkId.Of(content), content);
        cluster.Remove(removed);

        cluster.Run(cluster.Members[0], async node =>
            Assert.Equal(ChunkStatus.Failed, (await node.Calls.CallAsync(removed.Id, keep, static () => false)).Status));

        Assert.Empty(removed.Disk);
    }

    [Fact]
    [Checklist("36")]
    public void Members_with_different_layouts_do_not_rely_on_each_others_copy()
    {
        var cluster = new PlacedNodes(4);
        var (giver, content) = (cluster.Members[3], cluster.ForeignTo(cluster.Members[3]));
        var id = cluster.Put(cluster.Members[0], content);
        giver.Disk[id] = content;
        var other = cluster.Members[0].Node;
        cluster.OnSend = (sender, packet) =>
        {
            if (sender == giver && packet.Message == ChunkMessage.Keep)
            {
                _ = other.Calls.CallAsync(giver.Id, new(ChunkMessage.Keep, id), static () => false);
            }
        };

        Assert.False(HandsOver(cluster, giver, id));
        cluster.OnSend = static (_, _) => { };
        Assert.True(HandsOver(cluster, giver, id));
    }

    [Fact]
    [Checklist("36")]
    public void A_handover_does_not_begin_under_a_replaced_layout()
    {
        var cluster = new PlacedNodes(4);
        var (giver, content) = (cluster.Members[3], cluster.ForeignTo(cluster.Members[3]));
        var id = cluster.Put(cluster.Members[0], content);
        giver.Disk[id] = content;
        var next = cluster.View.Layout! with { Number = cluster.View.Layout!.Number + 1, Table = null };

        cluster.Run(cluster.Members[0], node => node.Registers.WriteAsync(RegisterKeys.Layout, next.ToBytes()));

        Assert.False(HandsOver(cluster, giver, id));
    }

    [Fact]
    public void A_census_that_is_replaced_between_two_pages_omits_no_chunk()
    {
        var cluster = new PlacedNodes(3);
        var (voter, wanted) = (cluster.Members[0], CensusPage.BitsOf([0]));
        List<ChunkId> chunks = [.. Enumerable.Range(1, CensusPage.ChunksMax + 9).Select(n => new ChunkId(0, (uint)n))];
        using var upload = voter.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        cluster.Run(voter, _ => upload.AddAsync(new byte[] { 1 }));
        var first = Ask(ListAndCount(chunks));
        Assert.Equal(chunks, first.Chunks.Concat(Ask(first.Cursor).Chunks).Select(static chunk => chunk.Key));

        ListAndCount(chunks[5..]);

        var second = Ask(first.Cursor);
        CensusPage[] pages = [first, second, Ask(second.Cursor)];
        Assert.Empty(chunks.Except(pages.SelectMany(static page => page.Chunks).Select(static chunk => chunk.Key)));

        CensusPage Ask(CensusCursor at) =>
            CensusPage.Read(voter.Node.Census.Answer(new CensusPage(at, [], wanted))!.ToBytes())!;

        CensusCursor ListAndCount(List<ChunkId> list)
        {
            cluster.Run(voter, node =>
                node.Registers.WriteAsync(RegisterKeys.OfList(upload.Key, upload.Blob), RecordCodec.Write(list)));
            var cursor = Ask(default).Cursor;
            cluster.Wait(seconds: 1);
            return cursor;
        }
    }

    private static bool HandsOver(PlacedNodes cluster, PlacedNodes.Member giver, ChunkId id)
    {
        var handover = new Handover(giver.Node);
        handover.Begin(giver.Node.Placement.Layout!, isLast: false, [id]);
        cluster.Run(giver, _ => handover.RunAsync());
        return !giver.Disk.ContainsKey(id);
    }
}

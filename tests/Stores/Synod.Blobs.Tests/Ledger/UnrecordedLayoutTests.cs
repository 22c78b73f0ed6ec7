using System.Text;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>The status while chunks follow a layout that its ledger does not have.</summary>
public sealed class UnrecordedLayoutTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_status_counts_a_layout_with_fewer_copies_although_the_next_one_has_more(bool hasSpaceAgain)
    {
        var cluster = new PlacedNodes(3);
        var (roll, leaving) = (cluster.Roll, cluster.Members[2]);
        cluster.Put(cluster.Members[0], [1]);
        FillJournals(cluster);
        cluster.Remove(leaving);
        cluster.Wait(seconds: 60);
        Assert.Empty(leaving.Disk);

        leaving.Stall = new TaskCompletionSource().Task; // Its share takes long to fetch.
        cluster.Roll = roll with { Number = cluster.Roll.Number + 1 };
        cluster.Wait(seconds: 5);
        if (hasSpaceAgain)
        {
            cluster.Members.ForEach(static member => member.Before = static _ => null);
        }
        cluster.Wait(seconds: 60);

        Assert.Equal(hasSpaceAgain ? 3 : 2, cluster.View.Layout!.Copies);
        Assert.Equal(2, CopiesIn(cluster));
        Assert.InRange(cluster.FailuresTolerated, 0, 1);
    }

    [Fact]
    public void A_leader_that_cannot_register_hides_no_layout_from_the_ledger()
    {
        var cluster = new PlacedNodes(3);
        var roll = cluster.Roll;
        FillJournals(cluster);
        cluster.Remove(cluster.Members[2]);
        cluster.Wait(seconds: 5);

        var leader = cluster.Restart(cluster.Members[0]);
        FillJournals(cluster);
        cluster.Members.ForEach(peer => PlacedNodes.Link(leader, peer, PeerEventKind.LinkUp));
        cluster.Roll = roll with { Number = cluster.Roll.Number + 1 };
        cluster.Wait(seconds: 5);

        Assert.Null(leader.Node.Ledger.Leased);
        Assert.Equal(2, cluster.View.Layout!.Copies);
    }

    [Fact]
    public void No_handover_overtakes_a_status_that_has_not_read_the_layout()
    {
        var cluster = new PlacedNodes(4);
        var (reader, leaving) = (cluster.Members[1], cluster.Members[2]);
        cluster.Remove(reader);
        cluster.Wait(seconds: 60);
        cluster.Put(cluster.Members[0], [1]);
        FillJournals(cluster);
        var full = reader.Before;
        reader.Before = request => // Only its reads of the layout fail.
            request is ReadRequest read && Encoding.UTF8.GetString(read.Key.Span) == RegisterKeys.Layout
                ? RegisterFailure.NoQuorum
                : full(request);

        cluster.Remove(leaving);
        cluster.Wait(seconds: 60);

        Assert.Equal(2, CopiesIn(cluster));
        Assert.InRange(reader.FailuresTolerated, 0, 1);
    }

    [Fact]
    public void A_status_counts_the_death_of_a_new_holder_that_has_taken_a_chunk()
    {
        var cluster = new PlacedNodes(4);
        var (uploader, reader, added) = (cluster.Members[0], cluster.Members[1], cluster.Members[3]);
        var roll = cluster.Roll;
        cluster.Remove(added);
        cluster.Wait(seconds: 60);
        reader.Before = static _ => RegisterFailure.NoQuorum; // Its lease lasts longer than the following second.
        cluster.Roll = roll with { Number = cluster.Roll.Number + 1 };
        cluster.Wait(seconds: 1);
        Assert.Contains(added.Id, uploader.Node.Ledger.Known!.Holders);
        cluster.Put(uploader, cluster.ForeignTo(cluster.Members[2]));

        cluster.Kill(added);
        cluster.Run(reader, static node => node.Actor.DelayAsync(TimeSpan.FromMilliseconds(300)));

        Assert.Null(reader.Node.Placement.View!.ReportOf(added.Id));
        Assert.Equal(2, CopiesIn(cluster));
        Assert.InRange(reader.FailuresTolerated, 0, 1);
    }

    private static int CopiesIn(PlacedNodes cluster) => cluster.Members.Count(static member => member.Disk.Count > 0);

    private static void FillJournals(PlacedNodes cluster) =>
        cluster.Members.ForEach(static member => member.Before = static request =>
            request is ChangeRequest change && Encoding.UTF8.GetString(change.Key.Span) == RegisterKeys.Ledger
                ? RegisterFailure.NoSpace
                : null);
}

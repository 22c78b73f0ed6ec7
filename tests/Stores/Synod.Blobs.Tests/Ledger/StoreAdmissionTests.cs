using Synod.Blobs.Chunks;
using Synod.Blobs.Ledger;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>When an upload may count on the copies that members have confirmed.</summary>
[Trait("Category", "Slow")]
public sealed class StoreAdmissionTests
{
    private static readonly byte[] Content = [1];

    private readonly PlacedNodes _cluster = new(3);

    private PlacedNodes.Member Uploader => _cluster.Members[0];

    [Fact]
    public void A_confirmation_does_not_outlast_the_process_that_has_given_it()
    {
        var disks = new TaskCompletionSource();
        Uploader.Stall = disks.Task;
        _cluster.Members[2].Stall = disks.Task;
        var storing = BeginStore();
        _cluster.Wait(seconds: 1);
        Assert.Single(_cluster.Members[1].Disk);

        var wiped = RestartWithEmptyDisk(_cluster.Members[1]);
        _cluster.Wait(seconds: 3);
        disks.SetResult();
        _cluster.Run(Uploader, _ => storing);

        Assert.Single(wiped.Disk);
    }

    [Fact]
    public void Two_copies_count_only_if_they_exist_after_every_status_has_fallen()
    {
        _cluster.Kill(_cluster.Members[2]);
        var storing = BeginStore();
        _cluster.Wait(seconds: 1);
        Assert.False(storing.IsCompleted); // The silent member can still have a lease.

        _cluster.Members.ForEach(static member => member.Disk.Clear());
        _cluster.Run(Uploader, _ => storing);

        Assert.All(_cluster.Members, static member => Assert.Single(member.Disk));
    }

    [Fact]
    public void Only_the_first_upload_waits_for_the_lease_of_a_dead_member()
    {
        _cluster.Kill(_cluster.Members[2]);
        _cluster.Put(Uploader, Content);
        _cluster.Wait(seconds: 60);
        var before = Uploader.Node.Actor.Now;

        _cluster.Put(Uploader, [2]);

        Assert.Equal(before, Uploader.Node.Actor.Now);
    }

    [Fact]
    public void With_a_substitute_no_upload_waits_for_the_lease_of_a_dead_member()
    {
        var cluster = new PlacedNodes(4);
        var content = cluster.ForeignTo(cluster.Members[0]);
        cluster.Kill(cluster.Members[3]);
        var before = cluster.Members[0].Node.Actor.Now;

        cluster.Put(cluster.Members[0], content);

        Assert.Equal(before, cluster.Members[0].Node.Actor.Now);
        Assert.All(cluster.Members, static member => Assert.Single(member.Disk));
    }

    [Fact]
    public void A_new_process_does_not_withdraw_the_skip_of_its_earlier_one()
    {
        var (owner, disk) = (_cluster.Members[2], new TaskCompletionSource());
        owner.FailsWrites = true;
        _cluster.Put(_cluster.Members[1], Content);
        owner.FailsWrites = false;
        owner.Before = static request => request is ChangeRequest ? RegisterFailure.NoQuorum : null; // No check begins.
        var restarted = RestartWithEmptyDisk(_cluster.Members[1]);
        _cluster.Wait(seconds: 5);

        owner.Stall = disk.Task;
        _cluster.Put(restarted, [2]);
        disk.SetResult();
        _cluster.Wait(seconds: 5);

        Assert.DoesNotContain(ChunkId.Of(Content), owner.Disk.Keys);
        Assert.Equal(1, _cluster.FailuresTolerated);
    }

    [Fact]
    public void A_new_process_does_not_count_in_a_version_from_before_its_registration()
    {
        _cluster.Put(Uploader, Content);
        var reader = _cluster.Members[1];
        reader.Before = static _ => RegisterFailure.NoQuorum; // Its lease lasts longer than the following second.

        var wiped = RestartWithEmptyDisk(_cluster.Members[2]);
        _cluster.Wait(seconds: 1);

        Assert.Empty(wiped.Disk);
        Assert.Equal(1, reader.FailuresTolerated);
    }

    [Fact]
    public void A_layout_with_fewer_copies_takes_no_chunk_while_a_status_counts_on_more()
    {
        var reader = _cluster.Members[1];
        reader.Before = static _ => RegisterFailure.NoQuorum; // Its lease lasts longer than the following second.
        _cluster.Members.ForEach(static member => member.LosesReports = true);
        _cluster.Remove(_cluster.Members[2]);
        _cluster.Wait(seconds: 1);
        Assert.Equal(2, Uploader.Node.Ledger.Known!.Copies);
        Assert.Equal(2, reader.FailuresTolerated);

        _cluster.Put(Uploader, Content);

        Assert.Equal(2, _cluster.Members.Count(static member => member.Disk.Count > 0));
        Assert.Equal(0, reader.FailuresTolerated);
    }

    [Fact]
    public void No_upload_waits_for_the_lease_of_a_dead_member_when_a_layout_keeps_the_number_of_copies()
    {
        var cluster = new PlacedNodes(4);
        var (uploader, dead) = (cluster.Members[0], cluster.Members[3]);
        cluster.Kill(dead);
        cluster.Remove(dead);
        cluster.Wait(seconds: 1);
        Assert.DoesNotContain(dead.Id, uploader.Node.Ledger.Known!.Holders);
        var before = uploader.Node.Actor.Now;

        cluster.Put(uploader, Content);

        Assert.Equal(before, uploader.Node.Actor.Now);
    }

    [Fact]
    public void A_ledger_from_before_a_recovery_says_nothing()
    {
        var ahead = Uploader.Node.Ledger.Known! with { Origin = 2, Layout = 9 };
        _cluster.Run(Uploader, node => node.Registers.WriteAsync(RegisterKeys.Ledger, LedgerCodec.Write(ahead)));
        _cluster.Members.ToList().ForEach(member => RestartWithEmptyDisk(member));

        _cluster.Wait(seconds: 10);
        _cluster.Put(Uploader, Content);

        Assert.Equal(2, _cluster.FailuresTolerated);
    }

    private Task<ulong> BeginStore()
    {
        var node = Uploader.Node;
        Task<ulong> storing = null!;
        _cluster.Run(Uploader, _ =>
        {
            storing = node.Copies.StoreAsync(new(ChunkMessage.Keep, ChunkId.Of(Content), Content), static () => false);
            return Task.CompletedTask;
        });
        return storing;
    }

    private PlacedNodes.Member RestartWithEmptyDisk(PlacedNodes.Member old)
    {
        var member = _cluster.Restart(old);
        member.Disk.Clear();
        foreach (var peer in _cluster.Members.Where(peer => peer != member))
        {
            peer.Link(member, PeerEventKind.LinkDown);
            PlacedNodes.Link(member, peer, PeerEventKind.LinkUp);
        }
        return member;
    }
}

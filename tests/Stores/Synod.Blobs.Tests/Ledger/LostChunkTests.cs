using System.Text;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>The status after a running member has lost a chunk, or has given it away.</summary>
public sealed class LostChunkTests
{
    private readonly PlacedNodes _cluster = new(3);

    private PlacedNodes.Member Owner => _cluster.Members[2];

    [Fact]
    public void The_status_counts_a_loss_that_a_full_journal_cannot_record()
    {
        _cluster.Put(_cluster.Members[0], [1]);
        Owner.Disk.Clear();
        Owner.FailsWrites = true;
        Owner.Before = static request => request is ChangeRequest ? RegisterFailure.NoSpace : null;

        _cluster.Wait(seconds: 25);
        Assert.Equal(1, _cluster.FailuresTolerated);

        Owner.FailsWrites = false;
        Owner.Before = static _ => null;
        _cluster.Wait(seconds: 25);
        Assert.Single(Owner.Disk);
        Assert.Equal(2, _cluster.FailuresTolerated);
    }

    [Fact]
    public void The_status_counts_a_handover_to_fewer_copies_that_a_full_journal_cannot_record()
    {
        var leaving = _cluster.Members[2];
        _cluster.Put(_cluster.Members[0], [1]);
        _cluster.Members.ForEach(static member => member.Before = static request =>
            request is ChangeRequest change && Encoding.UTF8.GetString(change.Key.Span) == RegisterKeys.Ledger
                ? RegisterFailure.NoSpace
                : null);

        _cluster.Remove(leaving);
        _cluster.Wait(seconds: 60);

        Assert.Empty(leaving.Disk);
        Assert.Equal(1, _cluster.FailuresTolerated);
    }

    [Fact]
    public void The_status_counts_a_loss_while_the_chunks_are_fetched_again()
    {
        _cluster.Put(_cluster.Members[0], [1]);
        Owner.Disk.Clear();
        List<int> duringFetches = [];
        _cluster.OnSend = (_, packet) =>
        {
            if (packet.Message == ChunkMessage.Fetch)
            {
                duringFetches.Add(Owner.FailuresTolerated);
            }
        };

        _cluster.Wait(seconds: 25);

        Assert.Equal([1], duringFetches);
        Assert.Equal(2, _cluster.FailuresTolerated);
    }
}

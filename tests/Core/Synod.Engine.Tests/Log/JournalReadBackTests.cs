using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Tests;

/// <summary>Below an installed snapshot, the journal can contain accepted decrees that were never chosen.</summary>
public sealed class JournalReadBackTests
{
    private static readonly Instant Now = new(1);
    private static readonly Sender Peer = new(new NodeId(2), 1, 1);

    private readonly Replica _replica =
        new(new NodeId(1), Configuration.OfMajority(3), new ReplicaOptions { LogTailSlotsMax = 1 });
    private readonly ReplicaOutput _output = new();
    private readonly JournalMailboxes _journal =
        new(new JournalOptions(), static () => { }, new Mailbox<JournalEvent>(1, static () => { }));
    private readonly JournalReadBack _readBack;

    public JournalReadBackTests() => _readBack = new JournalReadBack(0, _replica, _output, _journal);

    [Fact]
    public void A_peer_that_asks_for_slots_below_an_installed_snapshot_gets_the_snapshot()
    {
        Assert.True(_replica.InstallSnapshot(Now, new Slot(5), _output));
        Ask();

        Assert.Equal([Peer.Node], _readBack.SnapshotsWanted);
        Assert.Equal(0, _journal.Reads.Count);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_record_is_not_sent_if_a_snapshot_was_installed_while_it_was_read(bool installs, int sent)
    {
        for (var slot = 1UL; slot <= 3; slot++)
        {
            _replica.Step(Now, Peer, new Learn(new Slot(slot), Decree.NoOp), _output);
        }
        var record = new ByteWriter();
        RecordCodec.Write(record, _output.Records.First(static r => r.Slot == new Slot(1)));
        _replica.Persisted(Now, _output.LastRecord, _output);
        Ask();
        Assert.True(_journal.Reads.TryTake(out var read));
        Assert.True(!installs || _replica.InstallSnapshot(Now, new Slot(5), _output));
        _output.Clear();

        _readBack.Send(new JournalReadResult(read.Id, 0, [new(1, 1, 0, 1, record.Span.ToArray())], 2, 0, null));

        Assert.Equal(sent, _output.Learns.Count);
    }

    private void Ask()
    {
        _replica.Step(Now, Peer, new CatchUp(new Slot(1), new Slot(1)), _output);
        _readBack.Turn(trimmedUpTo: Slot.Zero, _output.LastRecord);
    }
}

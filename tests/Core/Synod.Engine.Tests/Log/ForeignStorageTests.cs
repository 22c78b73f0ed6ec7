using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Disks;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>Intact files of another version, cluster or group.</summary>
public sealed class ForeignStorageTests
{
    private static readonly Ballot Promised = new(3, new NodeId(2), 1);
    private static readonly Configuration Members = Configuration.OfMajority(3);

    private static readonly NodeOptions Options =
        new() { Self = new(1), ClusterId = 1, Identity = new DataIdentity(17), Members = [] };

    private readonly Replica _replica = new(new NodeId(1), Members, new ReplicaOptions());
    private readonly LogRecovery _recovery;

    public ForeignStorageTests() => _recovery = new LogRecovery(_replica, new ReplicaOutput(), static _ => { });

    [Fact]
    public void The_first_format_of_the_carry_restores_the_promise()
    {
        _recovery.VisitCarry(CarryWithoutSlot(version: 1));

        Assert.Equal((Promised, Slot.Zero), (_replica.Promised, _recovery.TrimmedUpTo));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_cut_carry_and_one_of_a_later_version_are_refused(byte version) =>
        Assert.Throws<JournalRefusedException>(() => _recovery.VisitCarry(CarryWithoutSlot(version)));

    [Fact]
    public void An_unknown_record_and_one_of_an_unreached_configuration_are_refused()
    {
        var record = new ByteWriter();
        RecordCodec.Write(record, new StateRecord(StateRecordKind.Promised, Promised, default, default));

        Assert.False(Refusal(new JournalRecord(1, 0, LogHost.Stream + 1, 1, 0), record.Memory).IsDamage);
        Assert.False(Refusal(new JournalRecord(1, 0, LogHost.Stream, 1, 0), new byte[] { 99 }).IsDamage);
        Assert.True(Refusal(new JournalRecord(1, 0, LogHost.Stream, 2, 0), record.Memory).IsDamage);
    }

    [Theory]
    [InlineData(1, 0, 5, 1, 3, null)]
    [InlineData(2, 0, 5, 1, 3, "another cluster")]
    [InlineData(1, 4, 5, 1, 3, "of group 4")]
    [InlineData(1, 0, 6, 1, 3, "of slot 6")]
    [InlineData(1, 0, 5, 1, 2, "other members")]
    [InlineData(1, 0, 5, 2, 2, null)]
    public void A_snapshot_must_be_of_this_cluster_group_slot_and_members(
        ulong cluster, uint group, ulong slot, ulong configuration, int voters, string? reason)
    {
        var state = new ReplicatedState(0, new OrderedStore()) { Configuration = Members };
        var header = new SnapshotHeader(
            cluster, group, configuration, Configuration.OfMajority(voters).Voters, new Slot(slot), 0);

        var wrong = SnapshotRecovery.WrongFor(Options, state, header, new Slot(5));

        Assert.Matches(reason ?? "^$", wrong ?? "");
    }

    /// <summary>The installer would keep the rest of the file in memory.</summary>
    [Fact]
    public void A_damaged_snapshot_is_read_only_up_to_its_damage()
    {
        var (disk, name, garbage) = (new MemoryDisk(), SnapshotName.Of(new Slot(5)), new byte[1 << 20]);
        disk.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, name, 0, garbage, 0));
        var recovery = new SnapshotRecovery(Options, new WholeNode.QuietObserver());

        recovery.Run(disk, new ReplicatedState(0, new OrderedStore()));

        Assert.Equal((name, 0), (Assert.Single(recovery.Damaged), recovery.Found.Count));
        Assert.InRange(disk.BytesRead, 1, garbage.Length / 2);
    }

    private static byte[] CarryWithoutSlot(byte version)
    {
        var writer = new ByteWriter();
        writer.U8(version);
        writer.U64(1);
        writer.Ballot(Promised);
        return writer.Span.ToArray();
    }

    private JournalRefusedException Refusal(JournalRecord record, ReadOnlyMemory<byte> payload) =>
        Assert.Throws<JournalRefusedException>(() => _recovery.Visit(record, payload.Span));
}

using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Tests.Storage;

public class CheckpointTests
{
    [Fact]
    public void Two_checkpoints_are_kept_and_the_journal_is_trimmed_behind_them()
    {
        var world = Filled(1);
        Assert.InRange(world.Storage.CheckpointsTaken, 3, 100);
        Assert.Equal(SnapshotFiles.KeptFiles, CheckpointsOf(world).Length);
        Assert.True(world.Storage.Journal!.SegmentsRemoved > world.Storage.Journal.Segments);
        Assert.Null(world.Storage.CheckpointTrouble);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void One_damaged_checkpoint_loses_nothing(int which)
    {
        for (var seed = 1; seed < 20; seed++)
        {
            var world = Filled(seed);
            var name = CheckpointsOf(world)[which];
            var length = world.Medium.Snapshot(name).Length;
            if (seed % 3 == 0)
            {
                world.Medium.Cut(name, length - 1 - (seed * 97 % length));
            }
            else
            {
                world.Medium.Rot(name, seed * 97 % length, (byte)(1 << (seed % 8)));
            }
            world.Crash();
            world.Open();
            // Only the newest one is read at the start.
            Assert.Equal(which == 1, world.Storage.CheckpointTrouble is not null);
            for (var step = 0; step < 200; step++)
            {
                world.Step();
            }
            world.Settle();
            Assert.Null(world.Storage.CheckpointTrouble);
            Assert.Equal(SnapshotFiles.KeptFiles, CheckpointsOf(world).Length);
        }
    }

    [Fact]
    public void A_trimmed_journal_without_its_checkpoints_is_refused()
    {
        var world = Filled(3);
        foreach (var name in CheckpointsOf(world))
        {
            world.Medium.Rot(name, 5, 1);
        }
        world.Crash();
        var refusal = Assert.Throws<JournalRefusedException>(world.Open);
        Assert.Contains("no undamaged checkpoint reaches so far", refusal.Message, StringComparison.Ordinal);
        Assert.True(refusal.IsDamage, refusal.Message);
    }

    [Fact]
    public void A_checkpoint_without_its_journal_is_refused()
    {
        var world = Filled(3);
        foreach (var name in world.Medium.Names.Except(CheckpointsOf(world)).ToArray())
        {
            world.Medium.Lose(name);
        }
        world.Crash();
        var refusal = Assert.Throws<JournalRefusedException>(world.Open);
        Assert.Contains("A part of the journal is missing", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_disk_delays_checkpoints_but_loses_nothing()
    {
        var world = Filled(4);
        var taken = world.Storage.CheckpointsTaken;
        world.Medium.CapacityBytes = world.Medium.UsedBytes + 500;
        for (var step = 0; step < 300; step++)
        {
            world.Step();
        }
        world.Medium.CapacityBytes = long.MaxValue;
        world.Pass(StorageWorld.Journal.SpaceRetryEvery);
        for (var step = 0; step < 300; step++)
        {
            world.Step();
        }
        world.Settle();
        Assert.True(world.Storage.CheckpointsTaken > taken);
        Assert.Null(world.Storage.CheckpointTrouble);
        world.Crash();
        world.Open();
    }

    [Fact]
    public void A_turn_with_more_changes_than_a_batch_can_hold_becomes_several_records()
    {
        var world = new StorageWorld(6);
        var ballot = new Ballot(1, new NodeId(1), 1);
        var state = new RegisterState(ballot, ballot, new Value(new byte[300]));
        for (byte i = 0; i < 100; i++)
        {
            world.Storage.Table.Set([i], state);
            world.Storage.Records.Add([i], i, state);
        }
        world.Settle();
        Assert.True(world.Storage.Records.LastRecord > 10);
        Assert.Equal(world.Storage.Records.LastRecord, world.Storage.Records.PersistedUpTo);
    }

    private static StorageWorld Filled(int seed)
    {
        var world = new StorageWorld(seed);
        for (var step = 0; step < 400; step++)
        {
            world.Step();
        }
        world.Settle();
        return world;
    }

    private static string[] CheckpointsOf(StorageWorld world) =>
        [.. world.Medium.Names.Where(name => SnapshotName.TryParse(name, out _))];
}

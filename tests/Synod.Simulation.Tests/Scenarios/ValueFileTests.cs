using Synod.Engine.Snapshots;
using Synod.KeyValue.Values;
using Synod.Paxos.Multi;
using Synod.Simulation.Load;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.Storage.Disks;

namespace Synod.Simulation.Tests;

/// <summary>Nodes with so little memory that nearly every read comes from a file.</summary>
public sealed class ValueFileTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1, 1)]
    [InlineData(3, 2)]
    public void A_crash_at_any_request_for_a_file_of_values_loses_nothing(int nodes, ulong seed)
    {
        var (world, chance) = (Busy(nodes, seed), new Chance(seed));
        var victim = world.Machines[0];
        HashSet<DiskOperation> crashedAt = [];
        for (var round = 1; round <= 24; round++)
        {
            var operation = DiskOperation.Delete + (round % 3);
            var left = chance.Between(1, 30);
            victim.OnDiskRequest = request =>
            {
                if (request.Operation == operation && IsValues(request.Name) && --left == 0)
                {
                    crashedAt.Add(operation);
                    world.Scheduler.After(TimeSpan.FromMicroseconds(chance.Between(0, 3000)), victim.LosePower);
                }
            };
            victim.Boot();
            world.Until(TimeSpan.FromSeconds(4), () => victim.Life is null);
        }

        victim.OnDiskRequest = null;
        Scenario.AssertGoodEnd(world);
        Assert.Equal(3, crashedAt.Count);
        Assert.False(world.Judges.Snapshots.ContainsKey(SnapshotNoticeKind.Refused));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_member_is_refilled_from_files_while_the_others_write()
    {
        var world = Busy(3, 3);
        var late = Scenario.FollowersOf(world)[0];
        late.LosePower();
        world.Run(TimeSpan.FromSeconds(3));
        var old = late.Medium.Names.Where(IsValues).ToList();

        late.Boot();
        world.Run(TimeSpan.FromSeconds(5));

        Assert.True(world.Judges.Snapshots[SnapshotNoticeKind.Installed] > 0);
        Scenario.AssertGet(world, late, TimeSpan.FromSeconds(5));
        Assert.NotEmpty(late.Medium.Names.Where(IsValues).Except(old));
        Scenario.AssertGoodEnd(world);
    }

    [Fact]
    public void A_source_with_damaged_files_sends_no_wrong_value()
    {
        var world = Busy(5, 4, memoryBytes: 16);
        var late = Scenario.FollowersOf(world)[0];
        late.LosePower();
        world.Run(TimeSpan.FromSeconds(3));
        world.ClientsRest = true;
        world.Run(TimeSpan.FromSeconds(1));
        var source = Scenario.LeaderOf(world);
        foreach (var name in source.Medium.Names.Where(IsValues))
        {
            for (var at = source.Medium.Snapshot(name).Length - 1; at >= 0; at--)
            {
                source.Medium.Rot(name, at, 0x01);
            }
        }

        foreach (var other in world.Machines.Except([source, late]))
        {
            Scenario.CutOneWay(world, late, other);
        }

        late.Boot();
        world.Run(TimeSpan.FromSeconds(5));
        world.ClientsRest = false;
        world.Heal([.. world.Machines.Where(machine => machine != source).Select(static machine => machine.Index)]);
        world.DemandProgress(RandomWorld.ProgressWithin);
        world.Close();

        Assert.True(world.Judges.Snapshots[SnapshotNoticeKind.Installed] > 0);
        Assert.True(world.Judges.Snapshots.ContainsKey(SnapshotNoticeKind.Rotten), world.Describe());
        Assert.All(world.Violations, said => Assert.Contains("value is damaged", said, StringComparison.Ordinal));
    }

    private static bool IsValues(string name) => name.StartsWith("values-0", StringComparison.Ordinal);

    private static World Busy(int nodes, ulong seed, int memoryBytes = 600)
    {
        var world = Scenario.Formed(nodes, seed, options => options with
        {
            ThinkMost = TimeSpan.FromMilliseconds(10),
            ValueBytesMost = 300,
            Values = new ValueOptions { ValueBytesMin = 1, MemoryBytes = memoryBytes, SnapshotBytesMin = 1 },
            Snapshots = new SnapshotOptions { EveryDecrees = 60, TailDecrees = 0, SliceBytes = 500, PieceBytes = 700 },
            Load = new LoadMix { RevisionsKept = 60 },
            Journal = RandomWorld.TinyJournal(),
            Replica = new ReplicaOptions { LogTailSlotsMax = 10, LogTailBytesMax = 4000 },
        });
        world.StartClients();
        return world;
    }
}

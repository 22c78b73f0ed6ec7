using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Node.Stores.Blobs;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A cluster is founded once, and its files serve no other cluster.</summary>
public sealed class FoundingTests
{
    [Fact]
    public void A_prepared_founder_that_has_lost_its_disk_waits_for_its_cluster_with_its_first_settings() =>
        Run(1, [], founders: 1, script: static async (world, tools) =>
        {
            await tools.RestClientsAsync();
            tools.Members[0].Stop();
            tools.KeepsFirstFlags = true;
            await tools.FoundAsync(static founder =>
            {
                founder.Settings = founder.Settings with { IsExisting = true };
                new OfflineTool(founder).Init();
            });
            var founder = tools.Members[0];
            var others = new[] { await tools.AddAsync(), await tools.AddAsync() };
            await tools.ReadyAsync(others);
            var origin = tools.List!.Origin;
            Assert.False(founder.Process!.Life.Health.CanFoundAgain);
            tools.Members.ForEach(static member => member.Stop());
            founder.Wipe();
            founder.Disk.IsSuspect = true;

            tools.Start(founder);

            var watched = TimeSpan.FromSeconds(20);
            Assert.False(await world.Routines.UntilAsync(watched, () => founder.Reachable is not null));
            Assert.Contains("no cluster admits this node", founder.LastStop);
            Array.ForEach(others, other => tools.Start(other));
            await tools.ReadyAsync(founder);
            Assert.Equal(origin, founder.Process!.Keys.Node.Membership.List!.Origin);
        });

    [Fact]
    public void A_member_says_when_its_settings_could_found_a_second_cluster() =>
        Run(1, [], founders: 1, script: static async (_, tools) =>
        {
            var founder = tools.Members[0].Process!;
            Assert.False(founder.Life.Health.CanFoundAgain);

            var added = await tools.AddAsync();

            Assert.True(founder.Life.Health.CanFoundAgain);
            Assert.Equal(1, founder.CountOf(nameof(CopyLog.CanFoundAgain)));
            Assert.False(added.Process!.Life.Health.CanFoundAgain);
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_founder_that_has_kept_only_its_chunks_founds_no_cluster() =>
        Run(1, [StoreName.Objects], founders: 1, script: static async (world, tools) =>
        {
            await tools.ReadyAsync(await tools.AddAsync(), await tools.AddAsync());

            await new LostDisks(world, tools, new Chance(1)).KeepOnlyChunksAsync();

            Assert.Contains("founds no cluster", tools.Members[0].LastStop);
            Assert.Equal(0, world.TimesLogged(nameof(BlobLog.ChunksMovedAside)));
        });

    [Fact]
    public void A_member_keeps_the_chunks_of_another_cluster_aside() =>
        Run(1, [StoreName.Objects], founders: 1, script: static async (world, tools) =>
        {
            await tools.RestClientsAsync();
            await tools.Members[0].TerminateAsync();
            var (disk, machine) = (tools.Members[0].Disk, world.Machines[1]);
            disk.KeepOnlyChunks();
            var (chunks, bytes) = (disk.Chunks!, disk.Chunks!.Bytes);
            await tools.FoundAsync();
            machine.Disk = disk;

            await tools.ReadyAsync(await tools.AddLearnerAsync(machine));

            var root = disk.Find(NodeDisk.DataDirectory)!;
            var aside = root.DirectoryNames.Single(static n => n.StartsWith("foreign-", StringComparison.Ordinal));
            Assert.Same(chunks, root[aside]);
            Assert.True(bytes > 0 && chunks.Bytes == bytes);
        });
}

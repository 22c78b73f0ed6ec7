using Synod.Blobs.Chunks;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>The collection of chunks on whole nodes.</summary>
public sealed class ChunkCollectionTests
{
    [Fact]
    public void A_member_that_has_missed_an_overwrite_can_read_the_object_after_a_recovery() =>
        Run(1, [StoreName.Objects], static async (world, tools) =>
        {
            var (survivor, writer) = (tools.Members[0], tools.Members[1].Process!.Find(StoreName.Objects)!);
            await tools.RestClientsAsync();
            Assert.True(await PlainWrites.WriteAsync(writer, "key", [1]));
            await world.Routines.DelayAsync(100);

            // The registers of the restarted member catch up, while its first pass waits.
            var listing = new TaskCompletionSource();
            survivor.Stop();
            world.TuneObjects = (_, given) => given with { Disk = new SlowListing(given.Disk, listing.Task) };
            tools.Start(survivor);
            await world.Routines.DelayAsync(2000);

            LoseFramesTo(survivor, PeerLane.Data);
            Assert.True(await PlainWrites.WriteAsync(writer, "key", [2]));
            await world.Routines.DelayAsync(100);
            LoseFramesTo(survivor, null);
            listing.SetResult();
            await tools.ReadyAsync(survivor);

            tools.Members.ForEach(static member => member.Stop());
            world.Clients.Origin = null;
            new OfflineTool(survivor).Recover();
            tools.Start(survivor);
            await tools.ReadyAsync(survivor);
            var node = survivor.Process!.Find(StoreName.Objects)!.Blobs!;
            var key = StoreCalls.Bucket.KeyOf("key");
            var blob = (await node.Catalog.ReadAsync(key)).Current!.Extents[0].Blob;
            var content = await node.ReadAsync(Assert.Single(await node.ChunksOfAsync(key, blob)));
            Assert.Equal([2], content.ToArray());
        });

    private static void LoseFramesTo(NodeMachine machine, PeerLane? lane)
    {
        foreach (var (_, _, link) in machine.World.Network.All().Where(each => each.To == machine.Index))
        {
            link.LostLane = lane;
        }
    }

    private sealed class SlowListing(IChunkDisk disk, Task allowed) : IChunkDisk
    {
        public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => disk.ReadAsync(id);

        public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) => disk.KeepAsync(id, content);

        public Task<ChunkStatus> DeleteAsync(ChunkId id) => disk.DeleteAsync(id);

        public async Task<IReadOnlyList<ChunkId>> ListAsync()
        {
            await allowed;
            return await disk.ListAsync();
        }
    }
}

using Synod.Blobs.Chunks;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>Delays the listing of a machine's chunks, and thereby its pass, while its disk is among the slow.</summary>
internal sealed class SlowChunkDisk(NodeMachine machine, IChunkDisk files, IReadOnlySet<NodeDisk> slow) : IChunkDisk
{
    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => files.ReadAsync(id);

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) => files.KeepAsync(id, content);

    public Task<ChunkStatus> FindAsync(ChunkId id) => files.FindAsync(id);

    public Task<ChunkStatus> DeleteAsync(ChunkId id) => files.DeleteAsync(id);

    public async Task<IReadOnlyList<ChunkId>> ListAsync()
    {
        while (slow.Contains(machine.Disk))
        {
            await machine.World.Routines.DelayAsync(100);
        }
        return await files.ListAsync();
    }
}

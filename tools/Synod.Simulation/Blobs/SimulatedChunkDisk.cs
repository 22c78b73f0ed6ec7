using Synod.Blobs.Chunks;
using Synod.Paxos;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Blobs;

/// <summary>The chunk files of a machine. They share the stalls and the capacity of its disk.</summary>
internal sealed class SimulatedChunkDisk(RegisterMachine machine, Chance chance, BlobBug bug) : IChunkDisk
{
    private static readonly TimeSpan OperationLeast = TimeSpan.FromMicroseconds(20);

    private Instant _busyUntil;

    /// <summary>A damaged file has no content.</summary>
    public Dictionary<ChunkId, ReadOnlyMemory<byte>?> Files { get; } = [];

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => RunAsync(() => Files.GetValueOrDefault(id));

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) => RunAsync(() =>
        Files.GetValueOrDefault(id) is not null ? ChunkStatus.Done
        : content.IsEmpty ? ChunkStatus.Missing
        : machine.Medium.CapacityBytes != long.MaxValue ? ChunkStatus.NoSpace
        : chance.OneIn(20) ? ChunkStatus.Failed
        : Write(id, content));

    public Task<ChunkStatus> FindAsync(ChunkId id) =>
        RunAsync(() => Files.ContainsKey(id) ? ChunkStatus.Done : ChunkStatus.Missing);

    public Task<ChunkStatus> DeleteAsync(ChunkId id) => RunAsync(() =>
    {
        if (bug == BlobBug.DeletionsAreLate)
        {
            machine.World.Scheduler.After(TimeSpan.FromMilliseconds(200), () => Files.Remove(id));
        }
        else
        {
            Files.Remove(id);
        }
        return ChunkStatus.Done;
    });

    public Task<IReadOnlyList<ChunkId>> ListAsync() =>
        RunAsync<IReadOnlyList<ChunkId>>(() => [.. Files.Keys.OrderBy(static id => id.High)]);

    private ChunkStatus Write(ChunkId id, ReadOnlyMemory<byte> content)
    {
        Files[id] = content.ToArray();
        return ChunkStatus.Done;
    }

    private Task<T> RunAsync<T>(Func<T> operation)
    {
        var (scheduler, process, end) = (machine.World.Scheduler, machine.Process!, new TaskCompletionSource<T>());
        _busyUntil = new[] { _busyUntil, scheduler.Now, machine.Disk.StalledUntil }.Max()
            + chance.Between(OperationLeast, machine.Disk.SyncMost);
        machine.Requested();
        scheduler.At(_busyUntil, () =>
        {
            if (!process.IsDead)
            {
                end.SetResult(operation());
            }
        });
        return end.Task;
    }
}

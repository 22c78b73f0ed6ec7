using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.WholeNodes.Host;

/// <summary>The object store: the registers of its metadata, and its chunks.</summary>
internal sealed class ObjectStore : RegisterStore, IChunkDisk
{
    private const uint ChunksGroup = SharedLinks.GroupsMax - 3;

    private readonly Actor _actor;
    private readonly ChunkCopy _copy;
    private Instant _busyUntil;

    public ObjectStore(NodeProcess process)
        : base(process, StoreName.Objects, new CompareAndSet())
    {
        var record = process.Keys.Record;
        (_actor, _copy) = (new Actor(this, "blobs", Turn), new ChunkCopy(Copy));
        Blobs = new BlobNode(process.World.Options.Blobs, new BlobEnvironment(
            record.Node, Node, process.ShareLinks().Open(ChunksGroup, record.Identity, _actor.Wake), this, Members,
            process.Machine.Chance.Next(), _actor.Wake)
        {
            Warn = what => process.Machine.Say($"{Name}: {what}"),
        });
    }

    public BlobNode Blobs { get; }

    public override StoreStatus Status =>
        _copy.Check(base.Status, Blobs.Counters.HasCaughtUp, Blobs.Counters.Missing, Blobs.Counters.Repaired);

    private Dictionary<ChunkId, ReadOnlyMemory<byte>> Files => Process.Machine.Disk.Chunks;

    Task<ReadOnlyMemory<byte>?> IChunkDisk.ReadAsync(ChunkId id) =>
        RunAsync(() => Files.TryGetValue(id, out var content) ? content : default(ReadOnlyMemory<byte>?));

    Task<ChunkStatus> IChunkDisk.KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) => RunAsync(() =>
        Files.ContainsKey(id) ? ChunkStatus.Done
        : content.IsEmpty ? ChunkStatus.Missing
        : !Process.Machine.Disk.RefusesChunks && Files.TryAdd(id, content.ToArray()) ? ChunkStatus.Done
        : ChunkStatus.NoSpace);

    Task<ChunkStatus> IChunkDisk.DeleteAsync(ChunkId id) => RunAsync(() =>
    {
        Files.Remove(id);
        return ChunkStatus.Done;
    });

    Task<IReadOnlyList<ChunkId>> IChunkDisk.ListAsync() =>
        RunAsync<IReadOnlyList<ChunkId>>(() => [.. Files.Keys.OrderBy(static id => id.High)]);

    protected override void Wake()
    {
        base.Wake();
        _actor.Wake();
    }

    private BlobMembers? Members() => Process.Keys.Node.Membership.List is { } list
        ? new(list.Voters, list.PreviousVoters, Copy.WrittenUnder >= list.Voters.Number)
        : null;

    private Instant Turn(Instant now)
    {
        var next = Blobs.Turn(now);
        _copy.WrittenUnder = Blobs.CompleteAt;
        return next;
    }

    private Task<T> RunAsync<T>(Func<T> operation)
    {
        var (machine, end) = (Process.Machine, new TaskCompletionSource<T>());
        _busyUntil = machine.Conditions.DoneAt(_busyUntil > Scheduler.Now ? _busyUntil : Scheduler.Now, machine.Chance);
        Scheduler.At(_busyUntil, () =>
        {
            if (!IsDead)
            {
                end.SetResult(operation());
            }
        });
        return end.Task;
    }
}

using System.Collections.Concurrent;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Fuzz.Nodes;

/// <summary>A member of the object store. Its peers hold only chunks; it has the metadata alone.</summary>
internal sealed class ObjectStoreNode : SteppedNode, IChunkDisk
{
    private readonly ConcurrentDictionary<ChunkId, ReadOnlyMemory<byte>> _chunks = new();
    private readonly RegistersNode _registers;

    public ObjectStoreNode(uint number = 1, int members = 1)
        : base(number)
    {
        _registers = new RegistersNode(1, 1, new CompareAndSet(), Wake);
        var voters = new BlobMembers(Configuration.OfMajority(members), null, AreRegistersComplete: true);
        Node = new BlobNode(
            new BlobOptions(), new BlobEnvironment(Self, _registers.Node, this, this, () => voters, number, Wake));
    }

    public BlobNode Node { get; }

    /// <summary>Another node that gets its turns together with this one.</summary>
    public SteppedNode? Beside { get; init; }

    protected override string? Fault => Node.Fault;

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) =>
        Task.FromResult(_chunks.TryGetValue(id, out var content) ? content : default(ReadOnlyMemory<byte>?));

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        if (!content.IsEmpty && ChunkId.Of(content.Span) == id)
        {
            _chunks[id] = content.ToArray();
        }
        return Task.FromResult(_chunks.ContainsKey(id) ? ChunkStatus.Done : ChunkStatus.Missing);
    }

    public Task<ChunkStatus> DeleteAsync(ChunkId id) =>
        Task.FromResult(_chunks.TryRemove(id, out _) ? ChunkStatus.Done : ChunkStatus.Missing);

    public Task<IReadOnlyList<ChunkId>> ListAsync() => Task.FromResult<IReadOnlyList<ChunkId>>([.. _chunks.Keys]);

    protected override Instant Turn()
    {
        Beside?.Step();
        _registers.Step(Now - _registers.Now);
        return Node.Turn(Now);
    }
}

using System.Collections.Concurrent;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Fuzz.Nodes;

/// <summary>A member of the object store. Its peers hold only chunks; it has the metadata alone.</summary>
internal sealed class ObjectStoreNode : SteppedNode, IChunkDisk
{
    private readonly ConcurrentDictionary<ChunkId, ReadOnlyMemory<byte>> _chunks = new();
    private readonly RegistersNode _registers;

    /// <param name="number">This member.</param>
    /// <param name="members">The number of members.</param>
    /// <param name="roll">For a cluster that places chunks. It has one voter, which has the metadata of all.</param>
    public ObjectStoreNode(uint number = 1, int members = 1, MemberRoll? roll = null)
        : base(number)
    {
        _registers = new RegistersNode(1, 1, new CompareAndSet(), Wake);
        var voter = roll?.Members.Single(static member => member.IsVoter).Id ?? NodeId.None;
        var voters = new BlobMembers(
            roll is null ? Configuration.OfMajority(members) : new(1, [voter], QuorumSystem.Majority(1)), null,
            AreRegistersComplete: true);
        var environment = new BlobEnvironment(Self, _registers.Node, this, this, () => voters, number, Wake)
        {
            Placement = roll is null ? null : new(() => roll, () => voter, static () => new ChunkSpace(0, 1000)),
        };
        Node = new BlobNode(new BlobOptions(), environment);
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

    protected override PeerLane LaneOf(byte[] packet) => (MemberMessage)packet.FirstOrDefault() switch
    {
        MemberMessage.Report => PeerLane.Control,
        MemberMessage.Request or MemberMessage.Result => PeerLane.Data,
        _ => PeerLane.Bulk,
    };

    protected override Instant Turn()
    {
        Beside?.Step();
        _registers.Step(Now - _registers.Now);
        return Node.Turn(Now);
    }
}

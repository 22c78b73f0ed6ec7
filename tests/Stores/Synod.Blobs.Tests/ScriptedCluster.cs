using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>One real voter, in virtual time. The test answers for its peers, and starts its passes.</summary>
internal sealed class ScriptedCluster : IPeers, IChunkDisk
{
    private const int TurnsMax = 100_000;

    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);

    private readonly Queue<PeerEvent> _events = new();
    private readonly MaintenancePass _pass;

    public ScriptedCluster(int voters = 3, Configuration? previous = null)
    {
        Voters = Configuration.OfMajority(voters);
        var members = new BlobMembers(Voters, previous, AreRegistersComplete: false);
        Node = new BlobNode(
            new BlobOptions { ScrubChunksPerPass = 1 },
            new BlobEnvironment(Voters.Voters[0], Registers, this, this, () => members, 1, () => { })
            {
                Clock = () => Clock(null),
                IsGateOpen = () => IsGateOpen,
            });
        _pass = new MaintenancePass(Node, new DiskReview(Node));
        foreach (var peer in Voters.Voters.Skip(1))
        {
            _events.Enqueue(new PeerEvent(PeerEventKind.LinkUp, peer, PeerLane.Bulk, default, default, null));
        }
        Run(() => Node.Catalog.UpdateBucketAsync(Bucket.Name, _ => Bucket));
    }

    public static NodeId Third => new(3);

    public Configuration Voters { get; }

    public BlobNode Node { get; }

    public MemoryRegisters Registers { get; } = new();

    /// <summary>The chunks of the node. A damaged one is null.</summary>
    public Dictionary<ChunkId, ReadOnlyMemory<byte>?> Disk { get; } = [];

    public bool IsDiskFull { get; set; }

    public bool IsGateOpen { get; set; } = true;

    public int Reads { get; private set; }

    /// <summary>Null means silence.</summary>
    public Func<NodeId, ChunkPacket, ChunkStatus?> Answer { get; set; } = (_, _) => ChunkStatus.Done;

    /// <summary>The clock of a peer, or of the node.</summary>
    public Func<NodeId?, DateTimeOffset> Clock { get; set; } = _ => DateTimeOffset.UnixEpoch;

    public LinkDelay Delay { get; set; }

    public List<ChunkPacket> Sent { get; } = [];

    public BlobUpload NewUpload() => Node.NewUpload(Bucket.KeyOf("k"));

    public void Reconnect() =>
        _events.Enqueue(new PeerEvent(PeerEventKind.LinkUp, Third, PeerLane.Bulk, default, default, null));

    public void Disconnect() =>
        _events.Enqueue(new PeerEvent(PeerEventKind.LinkDown, Third, PeerLane.Bulk, default, default, null));

    public Task<bool> PassAsync() => _pass.RunAsync(Voters);

    public async Task PutAsync(int chunks)
    {
        using var upload = NewUpload();
        for (var i = 0; i < chunks; i++)
        {
            await upload.AddAsync(BitConverter.GetBytes(i));
        }
        await upload.CommitAsync(
            record => record.With(new ObjectVersion("v", Bucket.Created) { Extents = [new(upload.Blob, chunks)] }));
    }

    public void Run(Func<Task> test)
    {
        Task? task = null;
        Node.Actor.Post(_ => task = test(), null);
        var now = Node.Actor.Now;
        for (var turn = 0; task is not { IsCompleted: true }; turn++)
        {
            Assert.True(turn < TurnsMax);
            var next = Node.Turn(now);
            now = _events.Count > 0 ? now : next;
        }
        task.GetAwaiter().GetResult();
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
    {
        var request = ChunkPacket.Read(frame.ToArray())!.Value;
        var asksForTime = request.Id == default;
        Sent.AddRange(asksForTime ? [] : [request]);
        if (Answer(to, request) is { } status)
        {
            var writer = new ByteWriter();
            var content = asksForTime
                ? Metadata.RecordCodec.Write((ulong)Clock(to).UtcTicks)
                : Sent.First(packet => packet.Id == request.Id).Content;
            new ChunkPacket(ChunkMessage.Answer, request.Id, content, request.Ticket, status).WriteHeader(writer);
            content.Span.CopyTo(writer.Take(content.Length));
            _events.Enqueue(new PeerEvent(PeerEventKind.Frame, to, lane, writer.Memory, default, null));
        }
        return true;
    }

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk) => _events.TryDequeue(out e);

    public LinkDelay DelayOf(NodeId peer, PeerLane lane) => Delay;

    public void Refuse(NodeId peer, string reason) => Assert.Fail(reason);

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id)
    {
        Reads++;
        return Task.FromResult(Disk.GetValueOrDefault(id));
    }

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        if (!content.IsEmpty && !IsDiskFull)
        {
            Disk[id] = content;
        }
        return Task.FromResult(Disk.GetValueOrDefault(id) is not null ? ChunkStatus.Done
            : content.IsEmpty ? ChunkStatus.Missing : ChunkStatus.NoSpace);
    }

    public Task<ChunkStatus> DeleteAsync(ChunkId id) =>
        Task.FromResult(Disk.Remove(id) ? ChunkStatus.Done : ChunkStatus.Missing);

    public Task<IReadOnlyList<ChunkId>> ListAsync() => Task.FromResult<IReadOnlyList<ChunkId>>([.. Disk.Keys]);
}

using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>Real nodes with three copies, in virtual time. The first three vote, and the first one leads.</summary>
internal sealed class PlacedNodes
{
    public static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);

    private readonly MemoryRegisters _registers = new();
    private readonly PlacementOptions _options;
    private Instant _now;
    private bool _isWoken;

    public PlacedNodes(int count, ContentCopies agreed = ContentCopies.Three, ContentCopies wanted = default)
    {
        _options = new PlacementOptions { Copies = wanted };
        Members = [.. Enumerable.Range(1, count).Select(number => new Member(this, new((uint)number)))];
        Roll = new(1, 1, agreed, [.. Members.Select(m => new ListedMember(m.Id, m.Id.Number <= 3, false))]);
        Members.ForEach(member => Members.ForEach(peer => member.Link(peer, PeerEventKind.LinkUp)));
        Run(Members[0], node => node.Catalog.UpdateBucketAsync(Bucket.Name, static _ => Bucket));
        Wait(seconds: 5);
    }

    public List<Member> Members { get; }

    public MemberRoll Roll { get; set; }

    public PlacementView View => Members[0].Node.Placement.View!;

    public int FailuresTolerated => Members[0].FailuresTolerated;

    public List<string> Warnings { get; } = [];

    /// <summary>Sees each packet about a chunk, and its sender.</summary>
    public Action<Member, ChunkPacket> OnSend { get; set; } = static (_, _) => { };

    public static Task CommitAsync(BlobUpload upload) => upload.CommitAsync(record =>
        record.With(new ObjectVersion($"{upload.Blob}", Bucket.Created) { Extents = [new(upload.Blob, 1)] }));

    public ChunkId Put(Member through, byte[] content)
    {
        using var upload = through.Node.NewUpload(Bucket.KeyOf("k"));
        Run(through, _ => upload.AddAsync(content));
        Run(through, _ => CommitAsync(upload));
        return ChunkId.Of(content);
    }

    /// <summary>Returns a content of which a member is no owner.</summary>
    public byte[] ForeignTo(Member member) => Enumerable.Range(0, 1000).Select(BitConverter.GetBytes)
        .First(content => !View.Layout!.OwnersOf(ChunkId.Of(content)).Contains(member.Id));

    public void Remove(Member member) => Roll = Roll with
    {
        Number = Roll.Number + 1,
        Members = [.. Roll.Members.Select(each => each.Id == member.Id ? each with { IsLeaving = true } : each)],
    };

    public void Kill(Member member)
    {
        Members.Remove(member);
        Members.ForEach(peer => peer.Link(member, PeerEventKind.LinkDown));
    }

    /// <summary>Replaces a member by a new process with the same disk and no links.</summary>
    public Member Restart(Member old)
    {
        var member = new Member(this, old.Id);
        old.Disk.ToList().ForEach(chunk => member.Disk.Add(chunk.Key, chunk.Value));
        return Members[Members.IndexOf(old)] = member;
    }

    public static void Link(Member one, Member other, PeerEventKind kind)
    {
        one.Link(other, kind);
        other.Link(one, kind);
    }

    public void Wait(int seconds) => Run(Members[0], node => node.Actor.DelayAsync(TimeSpan.FromSeconds(seconds)));

    public void Run(Member member, Func<BlobNode, Task> step)
    {
        Task? task = null;
        member.Node.Actor.Post(_ => task = step(member.Node), null);
        for (var end = _now + TimeSpan.FromMinutes(5); task is not { IsCompleted: true };)
        {
            Assert.True(_now < end);
            _isWoken = false;
            var next = Members.ConvertAll(each => each.Node.Turn(_now)).Aggregate(Instant.Min);
            _now = _isWoken || task is { IsCompleted: true } ? _now : next;
        }
        task.GetAwaiter().GetResult();
    }

    internal sealed class Member : IPeers, IChunkDisk, IRegisterNode
    {
        private readonly PlacedNodes _cluster;
        private readonly Queue<PeerEvent> _events = new();

        public Member(PlacedNodes cluster, NodeId id)
        {
            (_cluster, Id) = (cluster, id);
            var voters = new BlobMembers(Configuration.OfMajority(3), null, AreRegistersComplete: true);
            Node = new BlobNode(
                new BlobOptions { CollectInterval = TimeSpan.FromSeconds(20), Placement = cluster._options },
                new BlobEnvironment(
                    id, this, this, this, () => voters, (ulong)id.Number << 32, () => cluster._isWoken = true)
                {
                    Warn = cluster.Warnings.Add,
                    WasListingComplete = () => !FailsListings,
                    Placement = new(() => cluster.Roll, static () => new(1), static () => new(0, 1000)),
                });
        }

        public NodeId Id { get; }

        public BlobNode Node { get; }

        public int FailuresTolerated => Node.Placement.View!.FailuresToleratedAt(_cluster._now);

        public Dictionary<ChunkId, ReadOnlyMemory<byte>?> Disk { get; } = [];

        public bool FailsWrites { get; set; }

        public bool FailsListings { get; set; }

        public bool LosesReports { get; set; }

        public TimeSpan ReadTime { get; set; }

        /// <summary>Each write of its disk waits for this.</summary>
        public Task Stall { get; set; } = Task.CompletedTask;

        /// <summary>Runs before each request to its registers. It can make the request fail.</summary>
        public Func<RegisterRequest, RegisterFailure?> Before { get; set; } = static _ => null;

        /// <summary>Whether the next change never reaches its registers, and gets no answer.</summary>
        public Func<bool> DropsChange { get; set; } = static () => false;

        public string? Fault => null;

        public void Link(Member peer, PeerEventKind kind)
        {
            foreach (var lane in Enum.GetValues<PeerLane>().Where(_ => peer != this))
            {
                _events.Enqueue(
                    new PeerEvent(kind, peer.Id, lane, default, default, null));
            }
        }

        public void Submit(RegisterRequest request)
        {
            if (request is ChangeRequest && DropsChange())
            {
                return;
            }
            if (Before(request) is { } failure)
            {
                request.Fail(failure);
                return;
            }
            _cluster._registers.Submit(request);
        }

        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
        {
            if (lane == PeerLane.Control && LosesReports)
            {
                return true;
            }
            if (lane == PeerLane.Bulk)
            {
                _cluster.OnSend(this, ChunkPacket.Read(frame.ToArray())!.Value);
            }
            _cluster.Members.Find(member => member.Id == to)?._events
                .Enqueue(new PeerEvent(PeerEventKind.Frame, Id, lane, frame.ToArray(), default, null));
            return _cluster._isWoken = true;
        }

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk) => _events.TryDequeue(out e);

        public void Refuse(NodeId peer, string reason) => Assert.Fail(reason);

        public async Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id)
        {
            await (ReadTime > TimeSpan.Zero ? Node.Actor.DelayAsync(ReadTime) : Task.CompletedTask);
            return Disk.GetValueOrDefault(id);
        }

        public async Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
        {
            await Stall;
            return Disk.ContainsKey(id) ? ChunkStatus.Done
                : content.IsEmpty ? ChunkStatus.Missing
                : !FailsWrites && Disk.TryAdd(id, content) ? ChunkStatus.Done
                : ChunkStatus.Failed;
        }

        public Task<ChunkStatus> DeleteAsync(ChunkId id) =>
            Task.FromResult(Disk.Remove(id) ? ChunkStatus.Done : ChunkStatus.Missing);

        public Task<IReadOnlyList<ChunkId>> ListAsync() =>
            Task.FromResult<IReadOnlyList<ChunkId>>(FailsListings ? [] : [.. Disk.Keys]);
    }
}

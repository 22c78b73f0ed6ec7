using System.Buffers;
using System.Collections.Concurrent;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Hosting.Threads;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.Api.Etcd.Tests;

/// <summary>
/// A test double of a node: a store and a watch hub on one thread, like the apply actor. Every write is chosen
/// immediately. Tests can request the failures of a cluster.
/// </summary>
internal sealed class SingleNode : INode, IDisposable
{
    private static readonly Ballot Leader = new(3, new NodeId(1), 1);

    private readonly BlockingCollection<NodeRequest> _requests = [];
    private readonly Thread _actor;
    private readonly OrderedStore _store = new();
    private readonly ReadSlices _slices;
    private ulong _slot;
    private long _skipped;
    private byte[]? _missed;
    private TaskCompletionSource<Action>? _delay;

    public SingleNode(WatchLimits? limits = null, string clientUrl = "http://127.0.0.1:0")
    {
        _slices = new ReadSlices(Post);
        Hub = new WatchHub(limits ?? new WatchLimits(), _store);
        Members = [new Member(new NodeId(1), 0xabc1, "n1", ["http://127.0.0.1:2380"], [clientUrl])];
        Status = StatusWith(new NodeId(1));
        _store.Apply(new Slot(_slot), Command(static writer => writer.LeaseLeader(Leader)), wantOutcome: false);
        _actor = new Thread(Run) { IsBackground = true, Name = "apply" };
        _actor.Start();
    }

    public NodeStatus Status { get; private set; }

    public AccessState Access => _store.Access;

    public ulong ClusterId => 0xcafe0123456789ab;

    public IReadOnlyList<Member> Members { get; set; }

    public IReadOnlyList<Member> LeavingMembers { get; } = [new(new NodeId(2), 0xabc2, "n2", ["http://n2:2380"], [])];

    /// <summary>The failure of every write and every linearizable read; null for none.</summary>
    public Failure? FailWith { get; set; }

    /// <summary>The same for writes alone.</summary>
    public Failure? FailWritesWith { get; set; }

    /// <summary>While this is reset, requests wait.</summary>
    public ManualResetEventSlim Open { get; } = new(initialState: true);

    /// <summary>
    /// The lease whose renewal stays pending, as if it depended on an unfinished command; 0 for none.
    /// </summary>
    public long PendingLease { get; set; }

    /// <summary>The watch hub. Tests may only read its counters.</summary>
    public WatchHub Hub { get; }

    /// <summary>The hub gets a turn after this time without a request.</summary>
    public TimeSpan Tick { get; set; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Called before each slice of a long read. Without it, no read pauses.</summary>
    public Action<OrderedStore>? BeforeSlice { get; set; }

    /// <summary>The number of applied writes.</summary>
    public long Writes { get; private set; }

    /// <summary>Ends all watchers, as when the node stops.</summary>
    public void StopWatching() => Post(new Stopping());

    /// <summary>Lets this time pass at once for watchers that have no room.</summary>
    public void SkipTime(TimeSpan time) => Interlocked.Add(ref _skipped, (long)time.TotalNanoseconds);

    /// <summary>Acts as if the other members had chosen a put. The next linearizable read applies it.</summary>
    public void MissPut(string key) =>
        _missed = Command(writer => writer.Put(new PutOperation { Key = System.Text.Encoding.UTF8.GetBytes(key) }))
            .ToArray();

    public void LoseLeader() => Status = StatusWith(NodeId.None);

    /// <summary>The number of following leadership transfers that are lost.</summary>
    public int LeadershipTransfersLost { get; set; }

    public void TransferLeadership(NodeId to) => Status = LeadershipTransfersLost-- > 0 ? Status : StatusWith(to);

    /// <inheritdoc/>
    public void Submit(MemberChangeRequest request) => request.Refused(MemberRefusal.NotFound);

    public void Fault(string reason) => Status = Status with { Fault = reason };

    public void FillDisk() => Status = Status with { NoSpace = "the disk is full" };

    public void FillDiskOf(params NodeId[] peers) => Status = Status with { FullPeers = peers };

    /// <summary>The number of lease renewals and queries.</summary>
    public long LeaseRequests { get; private set; }

    /// <summary>Advances the time of leases and expires them. Their time does not pass by itself.</summary>
    public async Task AdvanceLeaseTimeAsync(TimeSpan time)
    {
        var pass = new Pass((ulong)time.TotalMicroseconds);
        Post(pass);
        await pass.Done.Task.WaitAsync(Deadlines.Call);
    }

    /// <summary>Whether a thread of the pool has submitted the last write.</summary>
    public bool WasLastWriteFromPool { get; private set; }

    /// <summary>Lets later requests overtake the next write. The result of the task passes that write on.</summary>
    public Task<Action> DelayNextWriteAsync() =>
        (_delay = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(Deadlines.Call);

    public void Submit(WriteRequest request)
    {
        WasLastWriteFromPool = Thread.CurrentThread.IsThreadPoolThread;
        if (Interlocked.Exchange(ref _delay, null) is { } delay)
        {
            delay.SetResult(() => Post(request));
            return;
        }
        Post(request);
    }

    public void Submit(ReadRequest request) => Post(request);

    public void Submit(LeaseRequest request) => Post(request);

    public void Submit(WatchHubRequest request) => Post(request);

    public void Submit(SnapshotStream request) => Post(request);

    /// <summary>The content of a snapshot. The API does not interpret it.</summary>
    public IReadOnlyList<byte[]> SnapshotSlices { get; set; } = [];

    public void Dispose()
    {
        Open.Set();
        _requests.CompleteAdding();
        _actor.Join();
        _requests.Dispose();
        Open.Dispose();
    }

    private void Post(NodeRequest request)
    {
        try
        {
            _requests.Add(request);
        }
        catch (InvalidOperationException)
        {
            request.Fail(Failure.NotServing);
        }
    }

    private void Run()
    {
        while (!_requests.IsCompleted)
        {
            using var burst = Burst.Begin(); // As in a turn of the apply actor.
            if (_requests.TryTake(out var request, Tick))
            {
                Open.Wait();
                Handle(request);
            }
            _slices.Turn(_store);
            while (Hub.Turn(
                _store, new Instant((Environment.TickCount64 * 1_000_000) + Interlocked.Read(ref _skipped))))
            {
                // A real node handles other requests between turns.
            }
        }
    }

    /// <summary>Sends the slices when there is room, followed by the failure if one is set.</summary>
    private void SendSnapshot(SnapshotStream snapshot)
    {
        snapshot.Begin(_store.CurrentRevision);
        for (var i = 0; i < SnapshotSlices.Count && !snapshot.IsAbandoned; i++)
        {
            while (!snapshot.HasRoom && !snapshot.IsAbandoned)
            {
                Thread.Yield();
            }
            var remaining = SnapshotSlices.Skip(i + 1).Sum(slice => (long)slice.Length);
            snapshot.Take(SnapshotSlices[i], remaining + (FailWith is null ? 0 : 1));
        }
        if (FailWith is { } failure)
        {
            snapshot.Fail(failure);
        }
    }

    private void Handle(NodeRequest request)
    {
        switch (request)
        {
            case SnapshotStream snapshot:
                SendSnapshot(snapshot);
                break;
            case WriteRequest when (FailWritesWith ?? FailWith) is { } failure:
                request.Fail(failure);
                break;
            case ReadRequest { Linearizable: true } when FailWith is { } failure:
                request.Fail(failure);
                break;
            case WriteRequest write:
                Writes++;
                _slot++;
                write.Pauses = _slices;
                _store.DefersNextRanges = BeforeSlice is not null && write.ReadsDeferredRanges;
                write.Applied(_store.Apply(new Slot(_slot), write.Command.Span, wantOutcome: true)!, _store);
                Status = StatusWith(Status.Leader);
                break;
            case ReadRequest read:
                if (read.Linearizable && Interlocked.Exchange(ref _missed, null) is { } missed)
                {
                    _store.Apply(new Slot(++_slot), missed, wantOutcome: false);
                }
                read.Pauses = BeforeSlice is null ? null : _slices;
                read.Run(_store);
                break;
            case Pass pass:
                _store.LeaseSchedule.Advance(pass.Microseconds);
                KeepLeases();
                pass.Done.SetResult();
                break;
            case LeaseRequest when FailWith is { } failure:
                request.Fail(failure);
                break;
            case LeaseRequest lease:
                LeaseRequests++;
                Answer(lease);
                break;
            case WatchHubRequest when FailWith is Failure.ValueDamaged:
                request.Fail(Failure.ValueDamaged); // As on a member that cannot apply its journal.
                break;
            case WatchHubRequest watch:
                watch.Run(Hub, _store);
                break;
            case QueryRequest slice:
                BeforeSlice!(_store);
                slice.Run(_store);
                break;
        }
    }

    private sealed class Stopping : WatchHubRequest
    {
        public override void Run(WatchHub hub, OrderedStore store) => hub.Stop();

        public override void Fail(Failure failure) => throw new InvalidOperationException(failure.ToString());
    }

    private void Answer(LeaseRequest request)
    {
        var schedule = _store.LeaseSchedule;
        LeaseAnswer[] answers = [.. request.Ids.Select(id =>
                id == PendingLease ? new LeaseAnswer(LeaseState.Pending, 0, 0)
                : request.Renews ? schedule.Renew(id) : schedule.Find(id))];
        request.Answered(_store.CurrentRevision, answers, TimeSpan.Zero);
        KeepLeases(); // Applies the commands on which a pending answer depends.
    }

    private void KeepLeases()
    {
        List<long> ended = [];
        List<LeaseTimeLeft> checkpoints = [];
        _store.LeaseSchedule.TakeDue(ended, checkpoints);
        ApplyLeaseCommand(writer => writer.LeaseExpire(Leader, new Slot(_slot), ended));
        ApplyLeaseCommand(writer => writer.LeaseCheckpoint(Leader, new Slot(_slot), checkpoints));
    }

    private void ApplyLeaseCommand(Writing write) =>
        _store.Apply(new Slot(_slot), Command(write), wantOutcome: false);

    private delegate void Writing(CommandWriter writer);

    private static ReadOnlySpan<byte> Command(Writing write)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        write(writer);
        return command.WrittenSpan;
    }

    private sealed class Pass(ulong microseconds) : NodeRequest
    {
        public ulong Microseconds => microseconds;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Fail(Failure failure) => Done.SetException(new InvalidOperationException($"{failure}"));
    }

    private NodeStatus StatusWith(NodeId leader) => new(
        new NodeId(1), leader, new Ballot(3, new NodeId(1), 1), new Slot(_slot), new Slot(_slot), true, null)
    {
        NoSpace = Status?.NoSpace,
        FullPeers = Status?.FullPeers ?? [],
    };
}

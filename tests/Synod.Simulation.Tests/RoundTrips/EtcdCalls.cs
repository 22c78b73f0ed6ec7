using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Services;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Paxos;
using Synod.Protocol.Etcd;
using Synod.Simulation.WholeNodes;
using Member = Synod.Engine.Member;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The calls run in simulated time.

/// <summary>The services of etcd's API on a simulated node. Its locks must be free.</summary>
internal sealed class EtcdCalls(NodeMachine member, string? user = null) : INode
{
    private static readonly ByteString Name = ByteString.CopyFromUtf8("name");

    private readonly KeyValueNode _node = member.Process!.Keys.Service;
    private readonly Caller _caller = user is null ? Caller.Anonymous : new Caller(user);
    private readonly Lockstep _steps = new();

    /// <summary>Runs between the write of a lock and its read.</summary>
    public Func<Task> BeforeRead { get; init; } = static () => Task.CompletedTask;

    public NodeStatus Status => _node.Status;

    public ulong ClusterId => _node.ClusterId;

    public IReadOnlyList<Member> Members => _node.Members;

    public AccessState Access => _node.Access;

    private KvService Keys => new(_node, new ApiIdentity(_node), new EtcdApiOptions());

    private LockService Locks => new(
        new(
            new(this, _caller), new(new LeaseRenewals(this, TimeProvider.System), TimeProvider.System),
            TimeProvider.System),
        new ApiIdentity(this));

    public Task PutAsync() => RunAsync(Keys.Put(new PutRequest { Key = Name }.ToByteArray(), new(), out _)!);

    public Task GetAsync() => RunAsync(Keys.Range(new RangeRequest { Key = Name }.ToByteArray(), new(), out _)!);

    public Task<DeleteOutcome> DeleteAsync(ByteString key) => _steps.RunAsync(
        () => new StoreAccess(this, _caller).WriteAsync<DeleteOutcome>(
            writer => writer.DeleteRange(new DeleteOperation { Key = key.Span })));

    public Task WriteAsync(Action<CommandWriter> operation) =>
        _steps.RunAsync(() => new StoreAccess(this, _caller).WriteAsync<StoreOutcome>(operation));

    public Task GrantAsync(long lease) => WriteAsync(writer => writer.LeaseGrant(new LeaseGrant(lease, 600)));

    public async Task<ByteString> LockAsync(long lease) =>
        ((LockResponse)await _steps.RunAsync(() => Locks.LockAsync(new() { Name = Name, Lease = lease }, default))).Key;

    public Task UnlockAsync(ByteString key) => _steps.RunAsync(() => Locks.UnlockAsync(new() { Key = key }));

    public void Submit(WriteRequest request) => _steps.Post(() =>
    {
        var write = new Write(request) { Caller = request.Caller };
        _node.Submit(write);
        return write.Ended.Task;
    });

    public void Submit(ReadRequest request) => _steps.Post(async () =>
    {
        await BeforeRead();
        var read = new Read(request);
        _node.Node.Submit(read);
        await read.Ended.Task;
    });

    public void Submit(LeaseRequest request) => throw new NotSupportedException("The lock is not free.");

    public void Submit(WatchHubRequest request) => throw new NotSupportedException("The lock is not free.");

    public void Submit(SnapshotStream request) => throw new NotSupportedException();

    public void Submit(MemberChangeRequest request) => throw new NotSupportedException();

    public void TransferLeadership(NodeId to) => throw new NotSupportedException();

    private async Task RunAsync(IStoreCall call) => Assert.True((await call.RunAsync(_node)).IsOk);

    private sealed class Write(WriteRequest request) : WriteRequest(request.Command)
    {
        public TaskCompletionSource Ended { get; } = new();

        public override void Applied(Outcome outcome, OrderedStore store)
        {
            request.Applied(outcome, store);
            Ended.SetResult();
        }

        public override void Fail(Failure failure)
        {
            request.Fail(failure);
            Ended.SetResult();
        }
    }

    private sealed class Read(QueryRequest request) : QueryRequest(request.Linearizable)
    {
        public TaskCompletionSource Ended { get; } = new();

        public override void Run(IStateMachine state)
        {
            request.Run(state);
            Ended.SetResult();
        }

        public override void Fail(Failure failure)
        {
            request.Fail(failure);
            Ended.SetResult();
        }
    }
}

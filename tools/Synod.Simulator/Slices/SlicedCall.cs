using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.KeyValue.Versions;
using Synod.Protocol.Etcd;
using Synod.Simulation.Nodes;
using static Synod.Simulation.Planted.PrivateFields;

namespace Synod.Simulator.Slices;

/// <summary>One call of etcd's API that can take slices, with the classes of a server, at a simulated node.</summary>
internal sealed class SlicedCall : ICallReceiver, IDisposable
{
    private const int FrameHeaderBytes = 5;

    private static readonly GrpcStatus s_cancelled = new(GrpcCode.Cancelled, "The client has left.");

    private readonly CancellationTokenSource _cancellation = new();
    private readonly PooledBuffer _answer = new();
    private GrpcStatus? _status;

    public SlicedCall(Life life, IMessage request, string? user = null)
    {
        (Life, Request) = (life, request);
        var (node, caller) = (life.KeyValue!, user is null ? Caller.Anonymous : new Caller(user));
        if (request is LeaseTimeToLiveRequest lease)
        {
            var read = new LeaseKeysRead(lease.ID, _cancellation.Token) { Caller = caller };
            Work = read;
            node.Submit(read);
            return;
        }
        var (identity, refusal) = (new ApiIdentity(node), GrpcStatus.Ok);
        var keys = new KvService(node, identity, new EtcdApiOptions());
        var call = request switch
        {
            RangeRequest => keys.Range(request.ToByteArray(), _answer, out refusal),
            TxnRequest => keys.Txn(request.ToByteArray(), _answer, out refusal),
            _ => new LeasesCall(_answer, identity),
        };
        if (!refusal.IsOk)
        {
            throw new InvalidOperationException($"The simulated client has made a bad request: {refusal}: {request}");
        }
        (Work, call!.Caller) = (call, caller);
        call.Submit(node, this);
    }

    public Life Life { get; }

    public IMessage Request { get; }

    /// <summary>The object that the node runs.</summary>
    public object Work { get; }

    /// <summary>Whether the open call has written a part of its answer, or keeps versions for it.</summary>
    public bool IsBetweenSlices => _status is null
        && (_answer.Length > 0 || (Work is ReadTxnCall or LeaseKeysRead && PartOf<VersionHold?>(Work) is not null));

    /// <summary>Null while the call is open.</summary>
    public GrpcStatus? Status => _status ??= Work is LeaseKeysRead { Answer.IsCompleted: true } read ? End(read) : null;

    /// <summary>Null unless the call has succeeded.</summary>
    public IMessage? Response { get; private set; }

    public long Revision => Response switch
    {
        RangeResponse range => range.Header.Revision,
        TxnResponse txn => txn.Header.Revision,
        LeaseLeasesResponse leases => leases.Header.Revision,
        LeaseTimeToLiveResponse lease => lease.Header.Revision,
        _ => 0,
    };

    public void Cancel()
    {
        _cancellation.Cancel();
        (Work as IStoreCall)?.Abandon(s_cancelled);
        _status ??= s_cancelled;
    }

    public void Ended(GrpcStatus status)
    {
        _status = status;
        if (status.IsOk)
        {
            MessageParser parser = Request is RangeRequest ? RangeResponse.Parser
                : Request is TxnRequest ? TxnResponse.Parser : LeaseLeasesResponse.Parser;
            Response = parser.ParseFrom(_answer.Written[FrameHeaderBytes..]);
        }
    }

    public void Dispose() => _cancellation.Dispose();

    private GrpcStatus End(LeaseKeysRead read)
    {
        if (read.Answer.Exception?.InnerException is Api.Etcd.Coordination.CallRefusedException refused)
        {
            return refused.Status;
        }
        var (_, keys, revision) = read.Answer.Result;
        Response = new LeaseTimeToLiveResponse
        {
            Header = new() { Revision = revision },
            Keys = { keys.Select(static key => ByteString.CopyFrom(key)) },
        };
        return GrpcStatus.Ok;
    }
}

using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Hosting.Audit;
using Synod.Hosting.Load;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Creates the methods of one service. Their functions refuse a request with a <see cref="CallRefusedException"/>.
/// </summary>
internal sealed record GrpcService(
    string Name, INode Node, LeaderRequirement Leader, EtcdApiOptions Options, CancellationToken Closing)
{
    public LimitRefusals Refusals { get; init; } = new();

    public required UserRequests Users { get; init; }

    /// <summary>A method whose request becomes one call of the node.</summary>
    public UnaryMethod Unary<T>(
        string name, MessageParser<T> parser, Func<T, PooledBuffer, IUnaryCall> begin, bool waitsForOthers = false)
        where T : class, IMessage<T>
    {
        parser = parser.WithDiscardUnknownFields(true);
        return new UnaryMethod(this, name, Begin) { WaitsForOthers = waitsForOthers };

        IUnaryCall? Begin(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
        {
            try
            {
                return RequestParser.Parse(parser, message, out refusal) is { } request ? begin(request, answer) : null;
            }
            catch (CallRefusedException refused)
            {
                refusal = refused.Status;
                return null;
            }
        }
    }

    /// <summary>A method whose request becomes a <see cref="WaitingCall"/>.</summary>
    public UnaryMethod Waiting<T>(
        string name, MessageParser<T> parser, Func<T, WaitingCall, CancellationToken, Task<IMessage>> work,
        Func<T, AuditObject>? subjectOf = null, bool waitsForOthers = false)
        where T : class, IMessage<T> => Unary(
        name, parser,
        (request, answer) => new WaitingCall((call, ends) => work(request, call, ends), answer, Closing)
        {
            Action = name,
            Describe = () => subjectOf?.Invoke(request) ?? default,
        },
        waitsForOthers);
}

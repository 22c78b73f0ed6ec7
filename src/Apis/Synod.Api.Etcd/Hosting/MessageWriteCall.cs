using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A write that answers with one generated message. An invalid command is refused at once.</summary>
/// <remarks><c>make</c> returns null for an outcome that has come too late to be of use.</remarks>
internal sealed class MessageWriteCall<TOutcome>(byte[] command, PooledBuffer answer, Func<TOutcome, IMessage?> make)
    : WriteCall(Validated(command), answer)
    where TOutcome : StoreOutcome
{
    /// <summary>The lease that the command concerns, or 0.</summary>
    public long Lease { get; init; }

    /// <inheritdoc/>
    public override AuditObject Subject => Lease == 0 ? base.Subject : CallAudit.SubjectOfLease(Lease);

    /// <inheritdoc/>
    protected override GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer)
    {
        if (outcome is ErrorOutcome error)
        {
            return StoreErrors.StatusOf(error.Error);
        }
        if (make((TOutcome)outcome) is not { } message)
        {
            return EtcdErrors.TimedOut;
        }
        AnswerWriter.Frame(answer, message);
        return GrpcStatus.Ok;
    }

    private static byte[] Validated(byte[] command)
    {
        var error = CommandValidation.Validate(command, CommandLimits.Default);
        return error == StoreError.None ? command : throw new CallRefusedException(StoreErrors.StatusOf(error));
    }
}

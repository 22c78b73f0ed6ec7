using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;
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

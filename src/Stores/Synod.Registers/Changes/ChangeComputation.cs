using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;
using Synod.Registers.Values;

namespace Synod.Registers.Changes;

/// <summary>Runs the change function on a content, and checks its result against the limits.</summary>
internal sealed class ChangeComputation(
    RegisterContent content, IChangeFunction function, RegisterOptions options, RegisterMemory memory)
{
    /// <summary>A staged write lies beside the old content. Up to this length, that is no growth.</summary>
    private const int ShortWriteBytesMax = 1024;

    private readonly PayloadBuffers _buffers = new();

    /// <summary>The bytes for the change function; null for a step without them.</summary>
    public static ReadOnlyMemory<byte>? ChangeOf(in PendingChange change) => !change.IsStep ? change.Change
        : TransactionCodec.TryRead(change.Change, out TransactionStep step) && step.Kind == StepKind.Lock
            ? step.Data?.Bytes : null;

    /// <summary>An application lacks the code for the commands of Redis, which another node can forward.</summary>
    public bool Understands(in PendingChange change) => function is not ValueChanges || change.Request is not null
        || ChangeOf(change) is not { } forwarded || ValueChanges.Understands(forwarded.Span);

    /// <summary>Runs the change function. If the result must not be used, the change gets its status.</summary>
    public bool TryCompute(
        Instant now, KeyProposer key, ulong version, ReadOnlySpan<byte> bytes, ref PendingChange change,
        out ChangeResult result)
    {
        try
        {
            result = function.Apply(View(now, key, version) with { Buffers = _buffers }, bytes);
        }
#pragma warning disable CA1031 // A change that always fails must not stop one node after the other.
        catch (Exception)
#pragma warning restore CA1031
        {
            (change.Status, result) = (ChangeStatus.Failed, default);
            return false;
        }
        return Fits(result, ref change);
    }

    public bool Fits(in ChangeResult result, ref PendingChange change)
    {
        if (result.Outcome.Length > options.OutcomeBytesMax
            || (result.Writes && result.Payload?.Length > options.PayloadBytesMax))
        {
            (change.Status, change.Outcome) = (ChangeStatus.TooLarge, default);
            return false;
        }
        var replaced = change.IsStep && result.Payload?.Length > ShortWriteBytesMax ? null : content.Payload;
        if (memory.Refuses(replaced, result) && change.Request is not ChangeRequest { IgnoresMemoryLimit: true })
        {
            (change.Status, change.Outcome) = (ChangeStatus.TooLarge, RegisterMemory.Refusal);
            return false;
        }
        return true;
    }

    private RegisterView View(Instant now, KeyProposer key, ulong next) => new(
        content.Payload, content.Version, next,
        key.Ages.Remaining(now, key.Key.Span, key.Hash, content.TimeToLive, content.ExpiryStamp));
}

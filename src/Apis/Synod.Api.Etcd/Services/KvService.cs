using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Streaming;
using Synod.Coordination;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>Parses and validates the requests of the service <c>KV</c>.</summary>
internal sealed class KvService(INode node, ApiIdentity identity, EtcdApiOptions options)
{
    public const string Name = "etcdserverpb.KV";

    /// <summary>Sufficient for the deepest transaction that the limit on operations permits.</summary>
    private const int TransactionParseDepthMax = 3 * CommandLimits.TransactionDepthMax;

    /// <summary>A larger scratch buffer is returned to the pool before the next command.</summary>
    private const int KeptScratchBytesMax = 64 * 1024;

    // Commands are written here and then copied at their exact length, because the log keeps them.
    [ThreadStatic]
    private static PooledBuffer? _scratch;

    // The size limit applies to the client's request. Its command has about the same size.
    private readonly CommandLimits _limits = new(options.MessageBytesMax, options.TransactionOperationsMax);

    public IStoreCall? Range(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (!KvRequests.TryReadRange(message, out var query, out var serializable))
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
        refusal = StoreErrors.StatusOf(CommandValidation.Range(query));
        return refusal.IsOk ? new RangeCall(message.ToArray(), !serializable, answer, identity) : null;
    }

    /// <summary>It refuses the same requests as etcd, whose clients then call <see cref="Range"/>.</summary>
    public RangeParts? RangeStream(ReadOnlySpan<byte> message, PooledBuffer _, out GrpcStatus refusal)
    {
        if (!KvRequests.TryReadRange(message, out var query, out var serializable))
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
        refusal = StoreErrors.StatusOf(CommandValidation.Range(query));
        if (refusal.IsOk && (query.IsSorted || query.IsFiltered))
        {
            var feature = query.IsSorted ? "custom sort orders" : "revision filters";
            refusal = new GrpcStatus(GrpcCode.Unimplemented, $"RangeStream does not support {feature}");
        }
        return refusal.IsOk ? new RangeParts(message.ToArray(), !serializable, identity) : null;
    }

    public IStoreCall? Put(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (!KvRequests.TryReadPut(message, out var put))
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
        if (QueueKeys.IsMarkedByValue(put.Key, put.Lease, put.Value))
        {
            refusal = MarkedValues.Refusal;
            return null;
        }
        BeginCommand(out var scratch).Put(put);
        return Command(message, scratch, answer, out refusal);
    }

    public IStoreCall? DeleteRange(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (!KvRequests.TryReadDelete(message, out var delete))
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
        BeginCommand(out var scratch).DeleteRange(delete);
        return Command(message, scratch, answer, out refusal);
    }

    /// <summary>Parses a transaction. If it only reads, it becomes a read and uses no slot of the log.</summary>
    public IStoreCall? Txn(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        TxnRequest request;
        try
        {
            using var stream = new MemoryStream(message.ToArray());
            using var input = CodedInputStream.CreateWithLimits(
                stream, options.MessageBytesMax, TransactionParseDepthMax);
            request = TxnRequest.Parser.ParseFrom(input);
        }
        catch (InvalidProtocolBufferException)
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
        var scratch = Scratch();
        var guarded = ResumedElections.Guard(request);
        refusal = StoreErrors.StatusOf(TxnCommands.TryWrite(guarded ?? request, scratch));
        refusal = refusal.IsOk && MarkedValues.AreIn(request) ? MarkedValues.Refusal : refusal;
        if (!refusal.IsOk)
        {
            return null;
        }
        if (!CommandValidation.IsReadOnly(scratch.Written))
        {
            return CheckedCommand(message, scratch, out refusal) is not { } command ? null
                : guarded is not null ? new GuardedTxnCall(command, answer, identity)
                : QueueEntryCall.KeyOf(request) is { } key ? new QueueEntryCall(command, answer, identity, node, key)
                : new CommandCall(command, answer, identity);
        }
        refusal = StoreErrors.StatusOf(CommandValidation.Validate(scratch.Written, _limits));
        return refusal.IsOk
            ? new ReadTxnCall(scratch.Written.ToArray(), !TxnCommands.IsSerializable(request), answer, identity)
            : null;
    }

    public IStoreCall? Compact(ReadOnlySpan<byte> message, PooledBuffer answer, out GrpcStatus refusal)
    {
        if (RequestParser.Parse(CompactionRequest.Parser, message, out refusal) is not { } request)
        {
            return null;
        }
        BeginCommand(out var scratch).Compact(request.Revision);
        return Command(message, scratch, answer, out refusal);
    }

    private CommandCall? Command(
        ReadOnlySpan<byte> message, PooledBuffer command, PooledBuffer answer, out GrpcStatus refusal) =>
        CheckedCommand(message, command, out refusal) is { } bytes ? new CommandCall(bytes, answer, identity) : null;

    private byte[]? CheckedCommand(ReadOnlySpan<byte> message, PooledBuffer command, out GrpcStatus refusal)
    {
        refusal = message.Length > options.WriteRequestBytesMax ? EtcdErrors.RequestTooLarge
            : StoreErrors.StatusOf(CommandValidation.Validate(command.Written, _limits));
        var bytes = refusal.IsOk ? command.Written.ToArray() : null;
        if (command.Length > KeptScratchBytesMax)
        {
            command.Return(); // Otherwise each thread could keep the longest request.
        }
        return bytes;
    }

    private static CommandWriter BeginCommand(out PooledBuffer scratch)
    {
        var writer = new CommandWriter(scratch = Scratch());
        writer.Begin();
        return writer;
    }

    private static PooledBuffer Scratch()
    {
        _scratch ??= new PooledBuffer();
        if (_scratch.Length > KeptScratchBytesMax)
        {
            _scratch.Return();
        }
        _scratch.Clear();
        return _scratch;
    }
}

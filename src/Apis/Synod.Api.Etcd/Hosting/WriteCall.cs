using System.Runtime.CompilerServices;
using Synod.Api.Etcd.Protocol;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;

namespace Synod.Api.Etcd.Hosting;

/// <summary>A call that changes the store.</summary>
internal abstract class WriteCall(ReadOnlyMemory<byte> command, PooledBuffer answer) : WriteRequest(command), IStoreCall
{
    private UnaryCore _core = new(answer);

    /// <summary>Null unless the command can delete keys, so that a put stays small.</summary>
    private StrongBox<AuditClient>? _deleter;

    /// <inheritdoc/>
    public bool IsAbandoned => _core.IsAbandoned;

    /// <inheritdoc/>
    public virtual AuditObject Subject => CallAudit.SubjectOf(CommandPeek.KeysOf(Command.Span));

    /// <summary>Whether <see cref="Answer"/> has left the answer and its <see cref="End"/> to later turns.</summary>
    protected bool IsPaused { get; set; }

    /// <summary>Names the client for the <see cref="DeletionAudit"/>. Call it before the call is submitted.</summary>
    public void AuditAs(in AuditClient client)
    {
        if (new CommandReader(Command.Span).Begin() is CommandKind.DeleteRange or CommandKind.Txn)
        {
            _deleter = new(client);
        }
    }

    /// <inheritdoc/>
    public void Submit(INode node, ICallReceiver receiver)
    {
        _core.Receiver = receiver;
        node.Submit(this);
    }

    /// <inheritdoc/>
    public void Abandon(GrpcStatus status) => _core.Abandon(status);

    /// <inheritdoc/>
    public sealed override void Applied(Outcome outcome, OrderedStore store)
    {
        // The line must not depend on the answer, because the client can have left.
        if (_deleter is not null)
        {
            DeletionAudit.Record(_deleter.Value, Command.Span, (StoreOutcome)outcome);
        }
        GrpcStatus status;
        try
        {
            status = Answer(outcome, store, _core.Answer);
        }
        catch (Exception e) when (e is AnswerTooLargeException or OutOfMemoryException)
        {
            status = EtcdErrors.DoneWithoutAnswer;
        }
        if (!IsPaused)
        {
            End(status);
        }
    }

    /// <inheritdoc/>
    public sealed override void Fail(Failure failure)
    {
        if (_deleter is not null)
        {
            DeletionAudit.Record(_deleter.Value, Command.Span, AuditClient.ResultOf(failure));
        }
        _core.End(EtcdErrors.Of(failure));
    }

    /// <summary>Ends a call whose command has been applied.</summary>
    protected virtual void End(GrpcStatus status) => _core.End(status);

    /// <summary>Writes the frame of the answer, or returns an error. The apply actor calls it.</summary>
    protected abstract GrpcStatus Answer(Outcome outcome, OrderedStore store, PooledBuffer answer);
}

using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Requests;

/// <summary>A command for the key-value store.</summary>
/// <param name="command">The bytes of the command. They must not change.</param>
internal abstract class WriteRequest(ReadOnlyMemory<byte> command) : CommandRequest(command)
{
    /// <summary>Whether the request reads a <see cref="Outcomes.DeferredRange"/> of its outcome.</summary>
    internal virtual bool ReadsDeferredRanges => false;

    /// <summary>Gives those ranges their slices. The node sets it when it accepts the request.</summary>
    internal ReadSlices? Pauses { get; set; }

    /// <inheritdoc/>
    public sealed override void Applied(Outcome outcome, IStateMachine state) => Applied(outcome, (OrderedStore)state);

    /// <summary>Called when the command was chosen and this node has applied it.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="store">The store right after the command. It can be read during the call.</param>
    public abstract void Applied(Outcome outcome, OrderedStore store);

    internal sealed override void BeforeApply(IStateMachine state) =>
        ((OrderedStore)state).DefersNextRanges = ReadsDeferredRanges && Pauses is not null;

    /// <summary>Writes the caller into the command. The node calls it once, when it accepts the request.</summary>
    internal void NameCaller()
    {
        if (!Caller.IsAnonymous)
        {
            Command = CommandWriter.WithCaller(Command.Span, Caller);
        }
    }
}

/// <summary>A read of the key-value store. It runs on the apply actor.</summary>
/// <param name="linearizable">
/// Whether the read must see every write that was acknowledged before it started. Otherwise it sees the current state
/// of this node.
/// </param>
internal abstract class ReadRequest(bool linearizable) : QueryRequest(linearizable)
{
    /// <summary>Lets a long read pause. The node sets it when it accepts the request.</summary>
    internal ReadSlices? Pauses { get; set; }

    /// <inheritdoc/>
    public sealed override void Run(IStateMachine state)
    {
        var store = (OrderedStore)state;
        var rights = store.AccessOfClients.RightsOf(Caller);
        if (rights.IsRoot || IsAllowed(rights, store))
        {
            Run(store);
        }
        else
        {
            Fail(rights.Refusal);
        }
    }

    /// <summary>Called when the store is recent enough for the read.</summary>
    /// <param name="store">The store. It can be read during the call.</param>
    public abstract void Run(OrderedStore store);

    /// <summary>
    /// Whether the read is right while a command has made only some of its changes. Ranges are: they show the last
    /// revision. Events, cursors, transactions and the keys of leases are not.
    /// </summary>
    internal virtual bool MayRunInPause(OrderedStore store) => false;

    /// <summary>Whether a caller without the role root may make this read. By default it may not.</summary>
    /// <param name="rights">The rights of the caller in the state that would be read.</param>
    /// <param name="store">The store. It can be read during the call.</param>
    protected virtual bool IsAllowed(Rights rights, OrderedStore store) => false;
}

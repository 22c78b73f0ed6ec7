using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// A transaction or a recovery. Its methods run in the turn of the <see cref="TransactionExchange"/>.
/// </summary>
internal abstract class StepOwner(TransactionExchange exchange)
{
    /// <summary>Each of its requests is added before it is sent. The exchange removes it when it has ended.</summary>
    public StepWindow Window { get; } = new(exchange);

    protected TransactionExchange Exchange => exchange;

    /// <summary>Takes the result of one of its requests.</summary>
    public abstract void Take(RegisterRequest ended);

    /// <summary>Sends the requests that are due.</summary>
    public abstract void Continue();
}

/// <summary>One step of a transaction, as a change of one register.</summary>
internal sealed class StepRequest(
    TransactionExchange exchange, StepOwner owner, ReadOnlyMemory<byte> key, in TransactionStep step,
    bool waits = false, int createdBytes = 0)
    : ChangeRequest(key, TransactionCodec.Encode(step, waits))
{
    /// <summary>The number that the owner has for the register.</summary>
    public int Register { get; init; }

    /// <summary>Whether the step is repeated while its register is busy.</summary>
    public bool Waits => waits;

    /// <summary>
    /// Whether this node proposes the step itself. A recovery needs that: this node's acceptor could refuse the rounds
    /// of other nodes, and would then keep an outdated intent.
    /// </summary>
    public bool StaysHere { get; init; }

    /// <summary>Whether the step runs a change, whose result can have any length.</summary>
    public bool Computes { get; } = step is { Kind: StepKind.Lock, Data: not null };

    /// <inheritdoc cref="ChangesRequest.IsHeavy"/>
    public bool IsHeavy { get; init; }

    /// <summary>The bytes of the step and of the longer value: the one before it, or the one it creates.</summary>
    public int KnownBytes { get; set; }

    /// <summary>Its share of the <see cref="StepWindow"/>.</summary>
    public int CountedBytes { get; set; }

    public StepReply Reply { get; private set; }

    public RegisterFailure? Failure { get; private set; }

    internal override bool IsOfTransaction => true;

    internal override int CreatedBytes => createdBytes;

    public override void Done(ReadOnlyMemory<byte> outcome) => End(TransactionCodec.ReadReply(outcome));

    public override void Fail(RegisterFailure failure)
    {
        Failure = failure;
        End(new StepReply(failure == RegisterFailure.Unknown ? StepAnswer.Unknown : StepAnswer.Refused));
    }

    public void End(in StepReply reply)
    {
        Reply = reply;
        exchange.Ended(owner, this);
    }
}

/// <summary>Reads one register for a transaction.</summary>
internal sealed class StepRead(
    TransactionExchange exchange, StepOwner owner, ReadOnlyMemory<byte> key, bool readsTimeToLive, Ballot? holder)
    : ReadRequest(key)
{
    /// <summary>The index of the key in the request.</summary>
    public int Index { get; init; }

    /// <summary>Its share of the <see cref="StepWindow"/>.</summary>
    public int CountedBytes { get; set; }

    public RegisterView State { get; private set; }

    public RegisterFailure? Failure { get; private set; }

    public override bool ReadsTimeToLive => readsTimeToLive;

    internal override bool IsOfTransaction => true;

    /// <summary>The reader's own transaction, if it has locked the register.</summary>
    public Ballot? Holder => holder;

    internal override bool WaitsForIntents => holder is null;

    public override void Done(in RegisterView state)
    {
        State = state;
        exchange.Ended(owner, this);
    }

    public override void Fail(RegisterFailure failure)
    {
        Failure = failure;
        exchange.Ended(owner, this);
    }
}

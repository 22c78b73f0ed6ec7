using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>Turns the steps of a <see cref="RecoveryCoordinator"/> into requests.</summary>
internal sealed class RunningRecovery(TransactionExchange exchange, Ballot transaction, Value primary)
    : StepOwner(exchange)
{
    public Ballot Transaction => transaction;

    public RecoveryCoordinator Coordinator { get; } = new(primary);

    public override void Take(RegisterRequest ended)
    {
        var reply = ((StepRequest)ended).Reply;
        var keys = TransactionCodec.ReadKeys(reply.Data, out var areLists);
        Coordinator.Take(
            keys is null ? StepAnswer.Unknown : reply.Answer, (keys ?? []).Select(static key => new Value(key)),
            areLists);
    }

    public override void Continue()
    {
        while (Coordinator.Awaited < TransactionExchange.RequestsInFlightMax && Window.HasRoom
            && Coordinator.TryNext(out var kind, out var key))
        {
            var step = new TransactionStep(kind, transaction);
            Exchange.Send(
                Window.Add(new StepRequest(Exchange, this, key.Bytes, step) { StaysHere = true }), deadline: null);
        }
        if (Coordinator.Phase == RecoveryPhase.Ended)
        {
            Exchange.Remove(this);
        }
    }
}

using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;

namespace Synod.Simulator.RequestIds;

/// <summary>Clients that pay through any instance, and repeat earlier payments. They send more ids than fit.</summary>
internal sealed class Payers(RequestIdWorld world, Chance chance)
{
    private const int Clients = 6;

    private static readonly decimal[] Spellings = [10.5m, 10.50m, 10.500m];

    private readonly List<Payment> _payments = [];
    private readonly Dictionary<IdSituation, int> _reached = [];
    private int _created;

    private Instant Now => world.Nodes.Scheduler.Now;

    public int CountOf(IdSituation situation) => _reached.GetValueOrDefault(situation);

    public void Start()
    {
        for (var client = 0; client < Clients; client++)
        {
            world.Nodes.Routines.Start(RunAsync);
        }
    }

    public void AcceptLossSince(Instant backup) => _payments.ForEach(payment => payment.AcceptLossSince(backup));

    private static IdSituation SituationOf(Attempt attempt, bool hasRun) => attempt.Error switch
    {
        StateFullException => IdSituation.NewIdIsRefused,
        RequestAlreadyDoneException => IdSituation.AnswerIsDropped,
        RequestRefusedException => IdSituation.RefusalIsDropped,
        not null => hasRun ? IdSituation.ApplyRefuses : IdSituation.RefusalIsRepeated,
        _ when attempt.Answer is > 1 => IdSituation.ForgottenIdRunsAgain,
        _ => hasRun ? IdSituation.PaymentIsCharged : IdSituation.AnswerIsRepeated,
    };

    private async Task RunAsync()
    {
        while (true)
        {
            await world.Nodes.Routines.DelayAsync(chance.Between(20, 300));
            if (world.Instances is not [_, ..] instances || chance.Pick(instances) is not { Replica: { } replica } at
                || !Admission.IsRecorded(replica.Schema.Tables, replica.Rows))
            {
                continue;
            }
            if (chance.OneIn(20))
            {
                var funds = new StoredCommand<Wallet>(replica.Json, new SetFunds(IsEmpty: chance.OneIn(3)), null);
                await at.CommitAsync(at.Prepare(replica, funds, out _));
            }
            else
            {
                await PayAsync(NextPayment(hasIds: replica.Rows.Ids is not null), at, replica);
            }
        }
    }

    /// <summary>Before the gate nothing limits the ids, so the clients stay within the budget themselves.</summary>
    private Payment NextPayment(bool hasIds)
    {
        if (_payments.Count > 0 && (chance.OneIn(2) || (!hasIds && _created >= RequestIdWorld.Rules.IdsMax)))
        {
            return _payments[^chance.Between(1, Math.Min(_payments.Count, chance.Pick([8, 150, 500])))];
        }
        _payments.Add(new Payment($"p{_created++}", world.Nodes.Verdicts));
        return _payments[^1];
    }

    private async Task PayAsync(Payment payment, WalletInstance at, Wallet replica)
    {
        payment.WasSentBeforeGate |= replica.Rows.Ids is null;
        var amount = payment.WasSentBeforeGate || !world.HaveAllIds ? Spellings[0] : chance.Pick(Spellings);
        var command = new StoredCommand<Wallet>(replica.Json, new Pay(payment.Id, amount), payment.Id);
        var transaction = at.Prepare(replica, command, out var attempt);
        if (chance.OneIn(20))
        {
            // Meanwhile the same payment can be done, and its answer be dropped.
            await world.Nodes.Routines.DelayAsync(chance.Between(100, 3000));
        }
        var sent = Now;
        var runs = transaction.Writes.Count > 0;
        if (runs)
        {
            payment.MayRun(sent);
        }
        var isCommitted = await at.CommitAsync(transaction);
        if (isCommitted == true)
        {
            payment.Take(attempt, sent, Now);
            var situation = SituationOf(attempt, runs);
            _reached[situation] = CountOf(situation) + 1;
            if (payment.WasSentBeforeGate && situation == IdSituation.AnswerIsDropped)
            {
                _reached[IdSituation.OlderAnswerIsDropped] = CountOf(IdSituation.OlderAnswerIsDropped) + 1;
            }
        }
        else if (isCommitted == false && runs)
        {
            payment.HasNotRun(sent);
        }
    }
}

internal enum IdSituation
{
    PaymentIsCharged,
    AnswerIsRepeated,
    AnswerIsDropped,
    OlderAnswerIsDropped,
    ApplyRefuses,
    RefusalIsRepeated,
    RefusalIsDropped,
    NewIdIsRefused,
    ForgottenIdRunsAgain,
}

using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.Simulator.RequestIds;

/// <summary>One process of the application. It runs the product's transactions and clock on its own replica.</summary>
internal sealed class WalletInstance(RequestIdWorld world, NodeProcess process)
{
    private const int UpkeepEveryMilliseconds = 20;

    private static readonly string[] Voters = ["0", "1", "2"];

    private readonly IdClock _clock = new();

    public NodeProcess Process => process;

    /// <summary>Null while the process takes no command.</summary>
    public Wallet? Replica => Log is { Status.Serving: true } log ? log.State.Machine as Wallet : null;

    private StateMachineNode? Log => process.IsServing ? process.Find(NodeWorld.Group)?.Log : null;

    private UpkeepMembers Members => new(Voters[process.Machine.Index], Voters, Voters, static _ => false);

    public async Task RunUpkeepAsync()
    {
        while (!process.Ended.IsCompleted)
        {
            await world.Nodes.Routines.DelayAsync(UpkeepEveryMilliseconds);
            if (Replica is not { } replica)
            {
                continue;
            }
            var voters = world.Bug == IdBug.TrustsOneClock ? Members with { Voters = [Members.Self] } : Members;
            var step = Admission.IsRecorded(replica.Schema.Tables, replica.Rows)
                ? _clock.VoteAt(replica.Rows, world.MonotonicTimeOf(process), voters, RequestIdWorld.Rules)
                : Upkeep.Register(Members, long.MaxValue);
            if (step?.IsDue(replica, replica.Rows) == true)
            {
                await CommitAsync(Prepare(replica, step, out _));
            }
        }
    }

    public Transaction Prepare(Wallet replica, IWork work, out Attempt attempt)
    {
        var ids = RequestIdWorld.Rules;
        var rules = new WriterRules
        {
            Ids = world.Bug == IdBug.ForgetsByVolume ? ids with { TicksMin = 0 } : ids,
            IsBeforeGate = !world.HasSeenGate(process),
        };
        var builder = new TransactionBuilder(replica, replica.Rows, writer: 1, conflicts: 0, rules);
        Check.That(builder.TryAdd(work, out attempt));
        if (world.Bug == IdBug.ForgetsRefusals && attempt.Error is ArithmeticException)
        {
            builder.Transaction.Writes.Clear();
            builder.Transaction.Ids?.Added.Clear();
        }
        return builder.Transaction;
    }

    /// <returns>Whether it is committed; null if that is unknown.</returns>
    public async Task<bool?> CommitAsync(Transaction transaction)
    {
        if (Log is not { } log)
        {
            return false;
        }
        var commit = new Commit(transaction.ToBytes());
        log.Submit(commit);
        var outcome = await NodeClients.AwaitAsync(process, commit.Ended.Task);
        return outcome is null ? null : TransactionOutcome.IsCommitted(outcome);
    }

    private sealed class Commit(byte[] transaction) : CommandRequest(transaction)
    {
        public TaskCompletionSource<Outcome?> Ended { get; } = new();

        public override void Applied(Outcome outcome, IStateMachine state) => Ended.SetResult(outcome);

        public override void Fail(Failure failure) => Ended.SetResult(null);
    }
}

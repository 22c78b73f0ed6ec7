using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Engine.Requests;
using Synod.Simulation.Faults;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Simulation.Worlds;

/// <summary>What became of a simulated cluster.</summary>
/// <param name="Violations">What went wrong; empty if nothing did.</param>
/// <param name="States">The state of each replica at the end; all are equal.</param>
/// <param name="Acknowledged">Commands that were acknowledged. Each is in every state exactly once.</param>
/// <param name="Unknown">Commands without a known outcome. Each is in every state once or not at all.</param>
public sealed record StateMachineRun(
    IReadOnlyList<string> Violations, IReadOnlyList<IStateMachine> States,
    IReadOnlyList<ReadOnlyMemory<byte>> Acknowledged, IReadOnlyList<ReadOnlyMemory<byte>> Unknown);

/// <summary>What became of a simulated cluster with a typed state machine.</summary>
/// <typeparam name="T">The state machine.</typeparam>
/// <param name="Violations">What went wrong; empty if nothing did.</param>
/// <param name="States">The state of each replica at the end; all are equal.</param>
/// <param name="Acknowledged">
/// Commands with their answers. Each is in every state exactly once, unless its answer is the exception of its Apply.
/// </param>
/// <param name="Unknown">Commands without a known outcome. Each is in every state once or not at all.</param>
public sealed record TypedStateMachineRun<T>(
    IReadOnlyList<string> Violations, IReadOnlyList<T> States,
    IReadOnlyList<(ICommand<T> Command, object? Answer)> Acknowledged, IReadOnlyList<ICommand<T>> Unknown);

/// <summary>
/// Runs any state machine on three simulated nodes that crash, stop, lose messages and have slow or failing disks. One
/// seed gives one run.
/// </summary>
public static class StateMachineSimulation
{
    private static readonly TimeSpan CommandEvery = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan EqualWithin = TimeSpan.FromSeconds(20);

    /// <summary>Runs a cluster to its end.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="create">Creates an empty state machine.</param>
    /// <param name="command">Makes a command from a random number.</param>
    public static StateMachineRun Run(ulong seed, Func<IStateMachine> create, Func<ulong, byte[]> command)
    {
        ArgumentNullException.ThrowIfNull(create);
        ArgumentNullException.ThrowIfNull(command);
        return Run(seed, create, (random, _) => command(random), static _ => true);
    }

    /// <summary>Runs a cluster of a <see cref="ContractState"/> to its end.</summary>
    /// <typeparam name="T">The state machine.</typeparam>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="command">Makes a command from a random number that is not negative.</param>
    /// <exception cref="StateFormatException">A command or a value does not survive JSON.</exception>
    public static TypedStateMachineRun<T> Run<T>(ulong seed, Func<int, ICommand<T>> command)
        where T : ContractState, new()
    {
        ArgumentNullException.ThrowIfNull(command);
        _ = new T().Schema; // A mistake in the class is an exception here, and not a fault of each node.
        var sent = new Dictionary<ReadOnlyMemory<byte>, (ICommand<T> Command, object? Answer)>();
        var run = Run(seed, static () => new T(), Prepare, TransactionOutcome.IsCommitted);
        return new TypedStateMachineRun<T>(
            run.Violations, [.. run.States.Cast<T>().Select(static state => (T)state.ViewOf(state.Rows))],
            [.. run.Acknowledged.Where(sent.ContainsKey).Select(bytes => sent[bytes])],
            [.. run.Unknown.Where(sent.ContainsKey).Select(bytes => sent[bytes].Command)]);

        byte[] Prepare(ulong random, IStateMachine replica)
        {
            var state = (T)replica;
            var builder = new TransactionBuilder(state, state.Rows, writer: random, conflicts: 0);
            if (state.Rows.Revision == 0)
            {
                builder.TryAdd(Upkeep.Register(new("1", ["1"], ["1"], static _ => false), long.MaxValue), out _);
                return builder.Transaction.ToBytes();
            }
            if (Array.Find(state.Schema.Indexes, index => !index.ExistsIn(state.Rows)) is { } missing)
            {
                builder.TryAdd(Upkeep.Build(missing), out _);
                return builder.Transaction.ToBytes();
            }
            var next = command((int)(random >> 33));
            builder.TryAdd(new StoredCommand<T>(state.Json, next, null), out var attempt);
            var bytes = builder.Transaction.ToBytes();
            sent[bytes] = attempt.Error is StateFormatException mistake
                ? throw mistake
                : (next, attempt.Error ?? attempt.Answer);
            return bytes;
        }
    }

    /// <summary>Each command is made with the state of the replica that gets it.</summary>
    internal static StateMachineRun Run(
        ulong seed, Func<IStateMachine> create, Func<ulong, IStateMachine, byte[]> command, Func<Outcome, bool> isDone)
    {
        var chance = new Chance(seed ^ 0x57A7E);
        var world = new World(new WorldOptions
        {
            Seed = seed,
            StateMachine = _ => create(),
            Clients = 0,
            Faults = new FaultMix { Wipes = false },
            Journal = WorldOptions.SmallJournal,
            Snapshots = RandomWorld.SmallSnapshots(chance),
        });
        var load = new Commands(world, chance, command, isDone);
        if (!world.Form())
        {
            world.Judges.Verdicts.Add("liveness", $"the cluster does not form: {world.Describe()}");
        }
        load.Send();
        var faults = new FaultInjector(world, chance.Fork());
        faults.Start();
        world.Run(world.Options.Chaos);
        faults.Stop();
        world.Heal([.. Enumerable.Range(0, world.Options.Nodes)]);
        load.IsStopped = true;
        if (!world.Until(EqualWithin, () => load.Waiting == 0 && AreEqual(world)))
        {
            world.Judges.Verdicts.Add("liveness", $"the replicas do not become equal: {world.Describe()}");
        }
        return new StateMachineRun(
            world.Violations, [.. world.Machines.Where(m => m.IsWell).Select(m => m.Life!.Node!.State.Machine)],
            load.Acknowledged,
            load.Unknown);
    }

    private static bool AreEqual(World world)
    {
        var first = world.Machines[0];
        return world.Machines.All(machine => machine.IsWell
            && machine.Life!.Node!.State.AppliedUpTo == first.Life!.Node!.State.AppliedUpTo
            && machine.Life.Node.State.AppliedUpTo == machine.Life.Node.Status.ChosenUpTo);
    }

    /// <summary>Sends a command to one of the nodes every few milliseconds.</summary>
    private sealed class Commands(
        World world, Chance chance, Func<ulong, IStateMachine, byte[]> command, Func<Outcome, bool> isDone)
    {
        private readonly Dictionary<Life, List<Command>> _waiting = [];
        private readonly List<ReadOnlyMemory<byte>> _acknowledged = [];
        private readonly List<ReadOnlyMemory<byte>> _unknown = [];

        public bool IsStopped { get; set; }

        public IReadOnlyList<ReadOnlyMemory<byte>> Acknowledged => _acknowledged;

        /// <summary>Commands without a known outcome. A process that died answers nothing.</summary>
        public IReadOnlyList<ReadOnlyMemory<byte>> Unknown =>
            [.. _unknown, .. _waiting.Where(pair => pair.Key.IsDead).SelectMany(pair => pair.Value).Select(
                waiting => waiting.Command)];

        /// <summary>Commands that a running process has not answered.</summary>
        public int Waiting => _waiting.Where(pair => !pair.Key.IsDead).Sum(pair => pair.Value.Count);

        public void Send()
        {
            if (IsStopped)
            {
                return;
            }
            if (world.Machines[chance.Below(world.Options.Nodes)].Life is { IsRunning: true } life)
            {
                var next = new Command(command(chance.Next(), life.Node!.State.Machine), this, life);
                _waiting.TryAdd(life, []);
                _waiting[life].Add(next);
                life.Node!.Submit(next);
            }
            world.Scheduler.After(CommandEvery, Send);
        }

        private void Ended(Life life, Command ended, Outcome? outcome, Failure? failure)
        {
            _waiting[life].Remove(ended);
            if (outcome is not null && isDone(outcome))
            {
                _acknowledged.Add(ended.Command);
            }
            else if (failure is Failure.TimedOut or Failure.Stopped or Failure.AnswerFailed)
            {
                _unknown.Add(ended.Command);
            }
        }

        private sealed class Command(byte[] bytes, Commands commands, Life life) : CommandRequest(bytes)
        {
            public override void Applied(Outcome outcome, IStateMachine state) =>
                commands.Ended(life, this, outcome, null);

            public override void Fail(Failure failure) => commands.Ended(life, this, null, failure);
        }
    }
}

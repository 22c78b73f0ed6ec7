using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis;
using Synod.Api.Redis.Changes;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Registers.Transactions;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Redis;

/// <summary>The rare situations for which a <see cref="RedisWorld"/> exists.</summary>
internal enum RedisSituation
{
    /// <summary>An EXEC after a WATCH is done.</summary>
    WatchCommitted,

    /// <summary>A WATCH fails, and its client still sends EXEC.</summary>
    WatchRefused,

    /// <summary>A missing key is watched, set and deleted. The EXEC comes after the removal was due.</summary>
    WatchOutlastsTombstone,

    /// <summary>A command or script without a known outcome has taken effect.</summary>
    UnknownDone,

    /// <summary>A transaction without a known outcome has taken effect.</summary>
    UnknownExecDone,

    /// <summary>Some operations of a pipeline are done, and others are not.</summary>
    PipelinePartlyDone,
}

/// <summary>A random world of registers, with all its faults, in which each process serves the Redis API.</summary>
internal sealed class RedisWorld
{
    /// <summary>The clients take about so many turns together, so that each list fits into a record.</summary>
    private const int TurnsMost = 300;

    private static readonly TimeSpan FinishWithin = TimeSpan.FromSeconds(60);

    private readonly Chance _chance;
    private readonly RedisClient[] _clients;
    private readonly Dictionary<RegisterProcess, RedisApi> _apis = [];
    private readonly List<SimulatedConnection> _connections = [];

    public RedisWorld(ulong seed, int length = 1)
    {
        _chance = new Chance(seed ^ 0x4ED15);
        var options = RandomRegisterWorld.OptionsOf(seed, length);
        Registers = new RegisterWorld(options with { Clients = 0, HasWatcher = false, Function = new RedisChanges() });
        _clients = [.. Enumerable.Range(0, options.Clients).Select(_ => new RedisClient(this, _chance.Fork()))];
        Lists = [.. Enumerable.Range(0, _chance.Between(2, 6)).Select(KeyNames.ListAt)];
        Flags = [.. Enumerable.Range(0, _chance.Between(2, 12)).Select(KeyNames.ValueAt)];
        ThinkMost = options.Chaos * options.Clients * 2 / TurnsMost;
    }

    public RegisterWorld Registers { get; }

    public List<string> Lists { get; }

    public List<string> Flags { get; }

    public TimeSpan ThinkMost { get; }

    /// <summary>The flags whose watchers wait for a long time. Other clients change them meanwhile.</summary>
    public Queue<string> WatchedFlags { get; } = new();

    /// <summary>The operation with the number n is at the index n - 1.</summary>
    public List<RedisOperation> History { get; } = [];

    public List<RedisSituation> Reached { get; } = [];

    /// <summary>Runs the world: faults, then repair, then the judgement.</summary>
    public RedisWorld Run()
    {
        CapturedThreadPool.Run(Registers.Scheduler, () =>
        {
            RandomRegisterWorld.Roughen(Registers, _chance.Fork());
            Registers.Start();
            Array.ForEach(_clients, client => Registers.Scheduler.Start(client.RunAsync));
            Registers.Faults.Start();
            Registers.Run(Registers.Options.Chaos);
            Registers.ClientsRest = true;
            Registers.Heal();
            if (Finish() is { } problem)
            {
                Registers.Verdicts.Add("liveness", $"{problem}: {Registers.Describe()}");
            }
            else
            {
                new RedisJudge(this).Judge();
            }
        });
        return this;
    }

    public SimulatedConnection Connect(RegisterProcess process, Chance chance)
    {
        if (!_apis.TryGetValue(process, out var api))
        {
            var options = new RedisApiOptions { Random = new Random(_chance.Below(int.MaxValue)) };
            api = new RedisApi(process.Node, options, NullLoggerFactory.Instance, new ProcessTime(process));
            _apis.Add(process, api);
        }
        _connections.Add(new SimulatedConnection(process, api, chance));
        return _connections[^1];
    }

    /// <summary>Adds an operation to the history. The client sends it at once.</summary>
    public RedisOperation Begin(
        RegisterProcess process, RedisForm form, Access[] accesses, IReadOnlyList<Watch>? watches = null)
    {
        // What a client has read after WATCH must still hold at its EXEC, so it counts as a read of the transaction.
        var reads = (watches ?? []).Where(static watch => watch.Value is not null)
            .Select(static watch => new Access(watch.Key, AccessKind.Read));
        var record = new TransactionOperation(
            (ulong)History.Count + 1,
            [.. accesses.Concat(reads).Where(static access => access.IsOfList).DistinctBy(static access => access.Key)],
            process, Registers.Scheduler.Now);
        History.Add(new RedisOperation(record, form, accesses) { Watches = watches ?? [] });
        return History[^1];
    }

    public string? TryTakeWatchedFlag() => WatchedFlags.TryDequeue(out var flag) ? flag : null;

    public void Reach(RedisSituation situation) => Reached.Add(situation);

    public void Require(bool holds, string rule, Func<string> otherwise)
    {
        if (!holds)
        {
            Registers.Verdicts.Add(rule, otherwise());
        }
    }

    /// <summary>Each member must commit a transaction. A closed connection must leave no watch behind.</summary>
    private string? Finish()
    {
        var core = Registers.Core;
        if (!Registers.Until(FinishWithin, () => Array.TrueForAll(_clients, static client => client.HasEnded)
            && _connections.TrueForAll(static each => each.Served.IsCompleted || each.Process.IsDead)
            && core.All(static m => m.IsWell && m.Process!.Node is { IsServing: true, Membership.IsComplete: true })))
        {
            return "not all members serve, or a closed connection does not end";
        }
        foreach (var machine in core)
        {
            var end = Registers.Scheduler.Now + FinishWithin;
            do
            {
                var last = machine.Process is { } process ? _clients[0].FinishAsync(process) : null;
                if (last is null || !Registers.Until(end - Registers.Scheduler.Now, () => last.IsCompleted)
                    || Registers.Scheduler.Now > end)
                {
                    return $"{machine} commits no transaction";
                }
                last.GetAwaiter().GetResult();
            }
            while (History[^1].Record.Ending != Ending.Done);
        }
        return Registers.Until(FinishWithin * 2, () => core.All(machine => Flags.TrueForAll(flag =>
            machine.Process?.Node.Table.Find(Encoding.ASCII.GetBytes(flag)) is { AcceptedValue: null })))
            ? null : "deleted keys stay";
    }
}

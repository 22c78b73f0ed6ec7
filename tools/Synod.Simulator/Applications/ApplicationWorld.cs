using Synod.Api.Redis.Changes;
using Synod.Contracts;
using Synod.Registers;
using Synod.Registers.Values;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Applications;

/// <summary>
/// A random world of registers, with all its faults, in which each process is an application with values and a lock.
/// In half of the worlds, one member is a server with Redis clients instead.
/// </summary>
internal sealed class ApplicationWorld
{
    private const int TurnsPerClient = 30;
    private const int CalmUpdatesPerMember = 20;

    private static readonly TimeSpan FinishWithin = TimeSpan.FromSeconds(60);

    private readonly Chance _chance;
    private readonly IChangeFunction? _server;
    private readonly Dictionary<RegisterProcess, ApplicationProcess> _applications = [];

    public ApplicationWorld(ulong seed, int length = 1, bool hasFastClocks = false)
    {
        _chance = new Chance(seed ^ 0xA991);
        _server = _chance.Pick<IChangeFunction?>([null, new RedisChanges()]);
        var options = RandomRegisterWorld.OptionsOf(seed, length);
        Registers = new RegisterWorld(options with
        {
            Clients = 0,
            HasWatcher = false,
            Host = Host,
            Apis = new RegisterApiBugs { ClocksAreFast = hasFastClocks },
        });
        Judge = new ApplicationJudge(Registers);
        ThinkMost = options.Chaos * 2 / TurnsPerClient;
        TimeToLive = _chance.Milliseconds(150, 600);
    }

    public static IReadOnlyList<string> Situations { get; } =
    [
        "a function runs again", "a function throws", "an outcome is unknown", "a compare-and-set finds a conflict",
        "a call through another voter is done", "a Redis client changes a value", "a lock is lost",
        "a lock outlasts its time to live",
    ];

    public RegisterWorld Registers { get; }

    public ApplicationJudge Judge { get; }

    public TimeSpan ThinkMost { get; }

    public TimeSpan TimeToLive { get; }

    /// <summary>A planted bug.</summary>
    public bool RepeatsUnknownUpdates { get; init; }

    public Dictionary<string, int> Reached { get; } = Situations.ToDictionary(static name => name, static _ => 0);

    public void Reach(string situation, bool isReached = true) => Reached[situation] += isReached ? 1 : 0;

    public IReadOnlyList<string> Run()
    {
        CapturedThreadPool.Run(Registers.Scheduler, () =>
        {
            RandomRegisterWorld.Roughen(Registers, _chance.Fork());
            Registers.Recovered = StartClients;
            Registers.Start();
            Registers.Faults.Start();
            Registers.Run(Registers.Options.Chaos);
            Registers.ClientsRest = true;
            Registers.Heal();
            if (Finish() is { } problem)
            {
                Registers.Verdicts.Add("liveness", $"{problem}: {Registers.Describe()}");
            }
            Judge.Close();
        });
        return Registers.Violations;
    }

    private IChangeFunction FunctionOf(RegisterProcess process) =>
        process.MachineIndex == 0 && _server is not null ? _server : ValueChanges.Instance;

    private (IChangeFunction, IPeers) Host(RegisterProcess process, IPeers peers)
    {
        var function = FunctionOf(process);
        var actsAsLearner = _chance.OneIn(4);
        _applications[process] = new ApplicationProcess(process, peers, _chance.Fork(), TimeToLive)
        {
            // A world whose members change can end with a single voter.
            ActsAsLearner = actsAsLearner && function is ValueChanges && Registers.Options.Spares == 0,
        };
        return (function, _applications[process].Links);
    }

    private ApplicationClient ClientOf(RegisterProcess process) => new(this, _applications[process], _chance.Fork());

    private void StartClients(RegisterProcess process)
    {
        Func<ApplicationClient, Task>[] steps = FunctionOf(process) is ValueChanges
            ? [static each => each.UseValueAsync(), static each => each.UseLockAsync()]
            : [static each => each.SetThroughRedisAsync()];
        foreach (var step in steps.Concat(steps))
        {
            Registers.Scheduler.Start(() => ClientOf(process).RepeatAsync(step));
        }
    }

    /// <summary>Each application must get the lock, and its part of a hot counter.</summary>
    private string? Finish()
    {
        Registers.Run(TimeSpan.FromSeconds(3));
        if (!Registers.Until(FinishWithin, () => Registers.Core.All(
            static m => m.IsWell && m.Process!.Node is { IsServing: true, Membership.IsComplete: true })))
        {
            return "not all members serve";
        }
        var processes = Registers.Core.Select(static machine => machine.Process!)
            .Where(process => FunctionOf(process) is ValueChanges).ToList();
        var holds = Compete(processes, static client => client.UseLockAsync(), static done => !done.Contains(0));
        var updates = Compete(
            processes, static client => client.UpdateAsync(ApplicationClient.Counter),
            static done => done.Sum() >= done.Length * CalmUpdatesPerMember);
        const int ShareMin = CalmUpdatesPerMember / 4;
        return holds is null ? "an application never gets the lock"
            : updates is null ? "the counter stands still"
            : updates.Any(count => count < ShareMin) ? $"an application starves ({string.Join(", ", updates)})" : null;
    }

    /// <summary>Returns the successes of each process; null if they have not become enough.</summary>
    private int[]? Compete(
        List<RegisterProcess> processes, Func<ApplicationClient, Task<bool>> step, Func<int[], bool> isEnough)
    {
        var done = new int[processes.Count];
        foreach (var (index, process) in processes.Index())
        {
            Registers.Scheduler.Start(async () =>
            {
                var client = ClientOf(process);
                while (!isEnough(done))
                {
                    done[index] += await step(client) ? 1 : 0;
                }
            });
        }
        return Registers.Until(FinishWithin, () => isEnough(done)) ? done : null;
    }
}

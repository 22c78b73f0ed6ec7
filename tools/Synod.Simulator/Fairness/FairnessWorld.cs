using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis;
using Synod.Api.Redis.Changes;
using Synod.Blobs.Metadata;
using Synod.Contracts;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Registers.Values;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;
using Synod.Simulator.Applications;

namespace Synod.Simulator.Fairness;

/// <summary>What the clients of a <see cref="FairnessWorld"/> compete with.</summary>
internal enum Contest
{
    RedisLock,
    RedisCommands,
    RedisTransactions,
    Updates,
    ApplicationLock,
    Objects,
}

/// <summary>
/// Clients of near and distant members compete for the same keys. A majority always runs, and no message is lost.
/// </summary>
internal sealed class FairnessWorld
{
    /// <summary>The clients compete for so many of the longest round trips.</summary>
    private const int RoundTrips = 60;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FinishWithin = TimeSpan.FromMinutes(3);

    private readonly Chance _chance;
    private readonly Distances _distances;
    private readonly Dictionary<RegisterProcess, ApplicationProcess> _applications = [];

    public FairnessWorld(ulong seed)
    {
        _chance = new Chance(seed ^ 0xFA12);
        var contests = Enum.GetValues<Contest>();
        Contest = contests[seed % (ulong)contests.Length];
        IsPatient = _chance.OneIn(2);
        var voters = _chance.Pick([3, 3, 5]);
        Registers = new RegisterWorld(new RegisterWorldOptions
        {
            Seed = seed,
            Nodes = voters,
            Clients = 0,
            Host = Host,
            Registers = IsPatient ? new() { RequestTimeout = FinishWithin / 3 } : new(),
        });
        _distances = new Distances(Registers.Network, _chance.Fork());
        Judge = new FairnessJudge(Registers, _distances.Longest, IsPatient);
        HasLastingHolder = _chance.OneIn(2);
        Key = $"key{_chance.Below(1000)}";
    }

    public Contest Contest { get; }

    /// <summary>Whether requests have far more time than usual, so that a refusal cannot hide a starving one.</summary>
    public bool IsPatient { get; }

    /// <summary>Whether one application keeps its lock, instead of all waiting for it in turns.</summary>
    public bool HasLastingHolder { get; }

    public RegisterWorld Registers { get; }

    public FairnessJudge Judge { get; }

    /// <summary>All contended keys begin with it. Their owners depend on it.</summary>
    public string Key { get; }

    /// <summary>The member that stops answering while the clients compete, or null.</summary>
    public RegisterMachine? Frozen { get; private set; }

    /// <summary>A holder renews three times within it, and each renewal may take as long as the judge allows.</summary>
    public TimeSpan LockTime => Judge.TimeOfOneRequest * 3;

    public string Plan => $"{Contest}, {(IsPatient ? "patient, " : "")}{_distances}, frozen: {Frozen}";

    public IReadOnlyList<string> Run()
    {
        CapturedThreadPool.Run(Registers.Scheduler, () =>
        {
            Registers.Start();
            Registers.Run(WarmUp);
            var duration = Judge.RoundTrip * RoundTrips;

            // Nothing but its time to live frees the lock of a frozen application.
            if (_chance.OneIn(4) && Contest != Contest.ApplicationLock)
            {
                Frozen = _chance.Pick(Registers.Machines);
                Registers.Scheduler.After(_chance.Between(TimeSpan.Zero, duration), () => Frozen.Pause(false));
            }

            StartClients();
            Registers.Run(duration);
            Registers.ClientsRest = true;
            Registers.Until(FinishWithin, () => Judge.IsQuiet);
            Judge.Close();
        });
        return Registers.Violations;
    }

    private (IChangeFunction, IPeers) Host(RegisterProcess process, IPeers peers)
    {
        var links = _distances.Measure(process.MachineIndex, peers);
        if (Contest is not (Contest.Updates or Contest.ApplicationLock))
        {
            return (Contest == Contest.Objects ? new CompareAndSet() : new RedisChanges(), links);
        }

        _applications[process] = new ApplicationProcess(process, links, _chance.Fork(), LockTime);
        return (ValueChanges.Instance, _applications[process].Links);
    }

    private void StartClients()
    {
        var holder = _chance.OneIn(2) ? _distances.Farthest : _chance.Below(Registers.Machines.Count);
        var startsTogether = _chance.OneIn(2);
        foreach (var process in Registers.Machines.Select(static machine => machine.Process!))
        {
            var createClient = ClientsOf(process);
            for (var left = _chance.Between(1, 2); left > 0; left--)
            {
                var client = createClient();
                client.Holds = process.MachineIndex == holder && left == 1;
                var delay = startsTogether ? TimeSpan.Zero : _chance.Between(TimeSpan.Zero, Judge.RoundTrip * 10);
                process.Deliver(delay, () => Registers.Scheduler.Start(client.RunAsync));
            }
        }
    }

    private Func<Competitor> ClientsOf(RegisterProcess process)
    {
        if (_applications.TryGetValue(process, out var application))
        {
            return () => new ApplicationCompetitor(this, application, _chance.Fork());
        }

        if (Contest == Contest.Objects)
        {
            var registers = new RegisterCalls(process.Node);
            return () => new ObjectCompetitor(this, process, registers, _chance.Fork());
        }

        var options = new RedisApiOptions { Random = new Random(_chance.Below(int.MaxValue)) };
        var api = new RedisApi(
            IsPatient ? new PatientRegisters(process.Node) : process.Node,
            IsPatient ? options with { QueueDelayMax = FinishWithin } : options,
            NullLoggerFactory.Instance, new ProcessTime(process));
        return () => new RedisCompetitor(this, process, api, _chance.Fork());
    }

    private sealed class PatientRegisters(IRegisterNode node) : IRegisterNode
    {
        public string? Fault => node.Fault;

        public void Submit(RegisterRequest request)
        {
            request.Patience = TimeSpan.MaxValue;
            node.Submit(request);
        }
    }
}

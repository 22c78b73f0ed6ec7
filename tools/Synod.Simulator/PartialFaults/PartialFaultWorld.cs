using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Apis;

namespace Synod.Simulator.PartialFaults;

/// <summary>
/// Whole nodes with all stores meet one <see cref="Combination"/>. The operator believes what the cluster says.
/// </summary>
internal sealed class PartialFaultWorld
{
    /// <summary>The long values that a new or returning member must fetch.</summary>
    private const int StoredValues = 24;

    private readonly JudgedCluster _cluster;
    private readonly ClientTraffic _traffic;

    /// <param name="seed">Decides all that the combination leaves open.</param>
    /// <param name="combination">By default the seed draws it.</param>
    public PartialFaultWorld(ulong seed, Combination? combination = null)
    {
        Combination = combination ?? Combination.Of(seed);
        _cluster = new JudgedCluster(seed, Combination);
        _traffic = new ClientTraffic(_cluster, Combination);
        Status = new StatusJudge(_cluster);
        Service = new ServiceJudge(_cluster);
    }

    public Combination Combination { get; }

    public StatusJudge Status { get; }

    public ServiceJudge Service { get; }

    public NodeWorld World => _cluster.World;

    /// <summary>Whether a change of members has waited for the repair of the fault.</summary>
    public bool HasDelayedChange { get; private set; }

    private Chance Chance => _cluster.Chance;

    public void Run() => CapturedThreadPool.Run(World.Scheduler, () => World.Run(async () =>
    {
        var fault = await PrepareAsync();
        fault.Begin();
        StartStoppedMembers();
        World.Routines.Start(() => _traffic.RunAsync(fault));
        World.Routines.Start(() => MonitorAsync(fault));
        await (Combination.Stage switch
        {
            Stage.Growing => GrowAsync(fault),
            Stage.Shrinking => ShrinkAsync(fault),
            _ => StayAsync(fault),
        });
        _traffic.Stop();
        fault.End();
        await Status.AuditAsync();
        StartStoppedMembers();
        await Status.RequireFullStrengthAsync();
        await _cluster.RequireWritesAsync("strength", "after the repair", _cluster.Running());
    }));

    private async Task<ActiveFault> PrepareAsync()
    {
        foreach (var machine in World.Machines)
        {
            machine.Settings = new($"n{machine.Index + 1}", []) { IsExisting = true };
            if (Combination.HasThreeCopies)
            {
                machine.KeepThreeCopies();
            }
        }
        World.Routines.Start(_cluster.Redis.ServeAsync);
        await _cluster.Tools.FoundAsync();
        await _cluster.RequireWritesAsync("strength", "before the fault", _cluster.Running());
        await Status.AwaitFullStrengthAsync();
        await PauseAsync(0.5, 2);
        var leader = await FindLeaderAsync();
        var victim = Combination.Victim == Victim.Leader ? leader : OtherThan(leader);
        if (Combination.Returns)
        {
            await victim.TerminateAsync();
        }
        var values = Combination.Returns || Combination.Stage == Stage.Growing ? StoredValues : 0;
        for (; values > 0; values--)
        {
            await _cluster.Tools.RetryAsync("a sound majority stores no value", () =>
                _cluster.Client.WriteAsync(_cluster.Running()[0], Combination.Busy, StoreClient.LongBytes));
        }
        return new ActiveFault(World, Combination, victim, OtherThan(victim));
    }

    private async Task<NodeMachine> FindLeaderAsync()
    {
        var asked = _cluster.Running()[0];
        var leader = asked.Process!.Find(Combination.Busy)!.Log is { } log
            ? _cluster.Tools.Members.Find(member => member.Process!.Record.Node == log.Status.Leader)
            : await _cluster.Redis.MasterAsync(asked);
        return leader ?? throw new TimeoutException($"{asked} knows no leader before the fault");
    }

    private async Task StayAsync(ActiveFault fault)
    {
        if (Combination.Victim == Victim.All)
        {
            await Service.RequireAllReadyAsync();
        }
        else if (Combination.IsHasty)
        {
            await PauseAsync(4, 14);
        }
        else
        {
            await Service.RequireServiceAsync(fault);
        }
        await TrustStatusAsync(fault);
    }

    /// <summary>Three voters may lose one disk. A hasty operator relies on that without a look at the status.</summary>
    private async Task GrowAsync(ActiveFault fault)
    {
        var resizing = new Resizing(_cluster, fault);
        foreach (var machine in World.Machines.Skip(1))
        {
            await resizing.AddAsync(machine);
        }
        HasDelayedChange = !fault.IsActive;
        if (Combination.IsHasty)
        {
            await PauseAsync(0, 3);
            StatusJudge.TakeAway(World.Machines[0], losesDisk: true);
        }
        else
        {
            await TrustStatusAsync(fault);
        }
    }

    private async Task ShrinkAsync(ActiveFault fault)
    {
        await PauseAsync(0, Combination.IsHasty ? 2 : 10);
        var resizing = new Resizing(_cluster, fault);
        var others = _cluster.Running().FindAll(member => member != fault.Machine);
        var first = Combination.RemovesVictim ? fault.Machine : others[0];
        await resizing.RemoveAsync(first);
        await resizing.RemoveAsync(others[1]);
        HasDelayedChange = !fault.IsActive;
    }

    /// <summary>The traffic ends first, because the status promises no rate of writes.</summary>
    private async Task TrustStatusAsync(ActiveFault fault)
    {
        _traffic.Stop();
        await PauseAsync(0, 3);
        await Status.TakeAwayAsync(fault, Combination.LosesDisks);
    }

    private async Task MonitorAsync(ActiveFault fault)
    {
        while (Combination.IsMonitored && fault.IsActive)
        {
            await _cluster.StatusAsync(_cluster.Running()[0]);
            await PauseAsync(0.5, 4);
        }
    }

    private void StartStoppedMembers()
    {
        foreach (var member in _cluster.Tools.Members.Where(static member => !member.IsOn))
        {
            member.Settings = _cluster.Tools.AsExisting(member);
            _cluster.Tools.Start(member);
        }
    }

    private NodeMachine OtherThan(NodeMachine machine) => Chance.Pick([.. World.Machines.Except([machine])]);

    private Task PauseAsync(double secondsMin, double secondsMax) =>
        World.Routines.DelayAsync(Chance.Between(TimeSpan.FromSeconds(secondsMin), TimeSpan.FromSeconds(secondsMax)));
}

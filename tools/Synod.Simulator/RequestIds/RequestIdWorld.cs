using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.TypedState.RequestIds;

namespace Synod.Simulator.RequestIds;

/// <summary>
/// Payments with request ids on three whole nodes, through the gate of format 9, accidents, a restart of all nodes and
/// a restore. The clocks of one machine are wrong.
/// </summary>
internal sealed class RequestIdWorld
{
    /// <summary>The clock of the ids gets each second as so many, so that a seed sees several retentions.</summary>
    private const int TimeScale = 50;

    private const int WrongClockRate = 30;

    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly int _wrongMachine;

    /// <summary>For each machine, when it stops to send the transactions of 0.5.0.</summary>
    private readonly Instant[] _gateSeenAt = [Instant.Never, Instant.Never, Instant.Never];

    public RequestIdWorld(ulong seed, IdBug bug = IdBug.None)
    {
        _chance = new Chance(seed ^ 0x1D5);
        Bug = bug;
        Nodes = new NodeWorld(seed, options: new(seed, _chance.Fork())
        {
            Founders = 3,
            Machines = 3,
            Snapshots = new() { EveryDecrees = 60, TailDecrees = 10, JournalPerSnapshotMin = 0 },
            OwnGroup = static _ => new()
            {
                Number = NodeWorld.Group.Number,
                Name = NodeWorld.Group.Text,
                Create = static _ => new Wallet(),
            },
        });
        _tools = new OperatorTools(Nodes, _chance.Fork());
        Payers = new Payers(this, _chance.Fork());
        _wrongMachine = _chance.Below(3);
        Nodes.Opened += Adopt;
    }

    /// <summary>The shortest retention of the product, in the true time of this world.</summary>
    public static TimeSpan Retention => IdRules.RetentionMin / TimeScale;

    /// <summary>Room for a hundred ids, and for about a tenth of their answers.</summary>
    public static IdRules Rules { get; } =
        IdRules.Of(100 * IdTable.BytesPerId, IdRules.RetentionMin) with { AnswersBytesMax = 4000 };

    public IdBug Bug { get; }

    public NodeWorld Nodes { get; }

    public Payers Payers { get; }

    public List<WalletInstance> Instances { get; } = [];

    /// <summary>Whether no replica can send a transaction of 0.5.0 any more.</summary>
    public bool HaveAllIds { get; private set; }

    public IReadOnlyList<string> Run() => Nodes.Run(OperateAsync).Violations;

    public bool HasSeenGate(NodeProcess process) =>
        process.Keys.Node.Membership.Gate.IsOpen && Nodes.Scheduler.Now >= _gateSeenAt[process.Machine.Index];

    public TimeSpan MonotonicTimeOf(NodeProcess process) => (process.Life.Context.Machine.Now - default(Instant))
        * TimeScale * (process.Machine.Index == _wrongMachine ? WrongClockRate : 1);

    private void Adopt(NodeProcess process)
    {
        var instance = new WalletInstance(this, process);
        Instances.RemoveAll(other => other.Process.Machine == process.Machine);
        Instances.Add(instance);
        Nodes.Routines.Start(instance.RunUpkeepAsync);
    }

    private async Task OperateAsync()
    {
        Nodes.Stores.Add(NodeWorld.Group);
        await _tools.FoundAsync();
        Nodes.Machines[_wrongMachine].ClockError = TimeSpan.FromDays(1);
        Payers.Start();
        // The third machine learns of the gate only from the ids of the others.
        _gateSeenAt[0] = Nodes.Scheduler.Now + TimeSpan.FromMilliseconds(_chance.Between(1000, 3000));
        _gateSeenAt[1] = Nodes.Scheduler.Now + TimeSpan.FromMilliseconds(_chance.Between(1000, 3000));
        await _tools.UntilAsync(
            static () => "no id is remembered", () => Instances.TrueForAll(each => each.Replica?.Rows.Ids is not null));
        Array.Fill(_gateSeenAt, default);
        HaveAllIds = true;
        Nodes.Routines.Start(_tools.Accidents.RunAsync);
        Func<Task>[] steps = _chance.OneIn(2) ? [RestartAllAsync, RestoreAsync] : [RestoreAsync, RestartAllAsync];
        foreach (var step in steps)
        {
            await WorkAsync();
            await step();
        }
        await MissWritesAsync();
        await WorkAsync();
        var charged = Payers.CountOf(IdSituation.PaymentIsCharged);
        await _tools.UntilAsync(
            static () => "no new id is taken", () => Payers.CountOf(IdSituation.PaymentIsCharged) > charged);
    }

    private async Task WorkAsync()
    {
        _tools.Accidents.AreOn = true;
        await Nodes.Routines.DelayAsync(Retention * (0.5 + _chance.Unit()));
        await _tools.CalmAsync();
        if (Instances.Max(static each => each.Replica?.Rows.Ids?.Count) > Rules.IdsMax)
        {
            Nodes.Verdicts.Add("budget", "a replica has more ids than its budget allows");
        }
    }

    /// <summary>A member stays away for so long that it needs a snapshot.</summary>
    private async Task MissWritesAsync()
    {
        var member = _chance.Pick(_tools.Members);
        member.Stop();
        await Nodes.Routines.DelayAsync(Retention);
        _tools.Start(member);
    }

    private async Task RestartAllAsync()
    {
        var pause = TimeSpan.FromMilliseconds(_chance.Between(100, 3000));
        _tools.Members.ForEach(member => member.Crash(losesPower: _chance.OneIn(2), pause));
        await _tools.ReadyAsync(_tools.Members);
    }

    private async Task RestoreAsync()
    {
        byte[]? backup = null;
        var began = Nodes.Scheduler.Now;
        await _tools.RetryAsync("no backup succeeds", async () =>
            _chance.Pick(_tools.Members) is { IsReady: true, Process: { } source }
            && (backup = await source.CallAsync(ClusterChanges.BackUpAsync)) is not null);
        await Nodes.Routines.DelayAsync(_chance.Between(0, 2000));
        _tools.Members.ForEach(static member => member.Stop());
        await Nodes.Routines.DelayAsync(100); // The clients take the answers that have left the nodes.
        Payers.AcceptLossSince(began);
        await _tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup!));
    }
}

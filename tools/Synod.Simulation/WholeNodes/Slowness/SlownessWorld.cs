using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Slowness;

/// <summary>
/// Three or five whole nodes that meet one <see cref="Ailment"/> after the other. A slow leader must be replaced in
/// every log, and no other leader may change.
/// </summary>
internal sealed class SlownessWorld
{
    private const int Episodes = 3;

    /// <summary>The members forget the stalls of their peers in this time.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(6);

    private static readonly StoreName[] s_logs = [StoreName.Keys, NodeWorld.Group, NodeWorld.Tree];

    private readonly ulong _seed;
    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly ReportJudge _reports;

    public SlownessWorld(ulong seed)
    {
        (_seed, _chance) = (seed, new Chance(seed ^ 0x510E));
        World = new NodeWorld(seed, options: new NodeWorldOptions { HasTree = true, Founders = seed % 4 == 0 ? 5 : 3 });
        _tools = new OperatorTools(World, _chance.Fork());
        _reports = new ReportJudge(World, _tools.Members);
        Holders = new HolderJudge(World);
    }

    public NodeWorld World { get; }

    public HolderJudge Holders { get; }

    public List<Ailment> Done { get; } = [];

    private List<NodeMachine> Members => _tools.Members;

    private Instant Now => World.Scheduler.Now;

    /// <summary>Consecutive seeds begin with different ailments, so that few seeds cover all of them.</summary>
    public void Run()
    {
        var all = Enum.GetValues<Ailment>();
        Run([all[_seed % (ulong)all.Length], .. Enumerable.Range(1, Episodes - 1).Select(_ => _chance.Pick(all))]);
    }

    public void Run(IReadOnlyList<Ailment> ailments) => World.Run(async () =>
    {
        World.Stores.AddRange([NodeWorld.Group, StoreName.Registers]);
        World.Stores.Prepend(StoreName.Keys).ToList().ForEach(World.Clients.Start);
        await _tools.FoundAsync();
        foreach (var ailment in ailments)
        {
            await _tools.ReadyAsync(Members);
            await _tools.ProgressAsync();
            await World.Routines.DelayAsync(Rest);
            Done.Add(ailment);
            World.Scheduler.Say($"ailment: {ailment}");
            await _reports.WatchClocksAsync(SufferAsync(ailment));
            Heal();
        }
        await _tools.ReadyAsync(Members);
        await _tools.RestClientsAsync();
        await _tools.AuditAsync(_chance.Pick(Members));
    });

    private Task SufferAsync(Ailment ailment) => ailment switch
    {
        Ailment.AllDisksAreSlow => KeepLeadersAsync(s_logs, SlowAllDisksAsync),
        Ailment.AllApplySlowly => KeepLeadersAsync(s_logs, SlowAllCommandsAsync),
        Ailment.ClockIsWrong => KeepLeadersAsync(s_logs, SetClockWrongAsync),
        Ailment.ClockIsNearlyRight => DelayReportsAsync(),
        Ailment.FollowerDiskHangs => KeepLeadersAsync([StoreName.Keys], () => SlowOneAsync(
            ailment, _chance.Pick(Members.FindAll(member => member != LeaderOf(StoreName.Keys))))),
        _ => SlowOneAsync(ailment, LeaderOf(_chance.Pick(s_logs))!),
    };

    private async Task SlowOneAsync(Ailment ailment, NodeMachine slow)
    {
        var sound = _chance.Pick(Members.FindAll(member => member != slow));
        await Holders.WatchAsync(sound, () => Begin(ailment, slow));
        foreach (var log in s_logs.Where(log => LeaderOf(log) is null || LeaderOf(log) == slow))
        {
            World.Verdicts.Add("leaders", $"{slow} is slow, and no other member leads {log}: {World.Describe()}");
        }
        // A disk that crawls can have just caught up, and stalled lanes leave no work at the member.
        if (ailment is not (Ailment.LeaderDiskCrawls or Ailment.LeaderLanesStall))
        {
            _reports.JudgeStall(slow, isDisk: ailment != Ailment.LeaderAppliesNothing);
        }
    }

    private void Begin(Ailment ailment, NodeMachine slow)
    {
        var (disk, end) = (slow.Conditions, Now + HolderJudge.Watched);
        slow.Say($"is slow: {ailment}");
        switch (ailment)
        {
            case Ailment.LeaderAppliesNothing:
                slow.AppliesFrom = end;
                break;
            case Ailment.LeaderLanesStall:
                var isOutbound = _chance.OneIn(2);
                foreach (var (from, to, link) in World.Network.All())
                {
                    link.IsCut = link.Keeps = (isOutbound ? from : to) == slow.Index;
                    link.OnlyLane = PeerLane.Data;
                }
                break;
            case Ailment.LeaderDiskCrawls:
                (disk.SyncLeast, disk.SyncMost) = (TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(7));
                disk.BlocksWrites = true;
                break;
            default:
                disk.StalledUntil = end;
                disk.BlocksWrites = true;
                break;
        }
    }

    private async Task SlowAllDisksAsync()
    {
        foreach (var disk in Members.Select(static member => member.Conditions))
        {
            (disk.SyncLeast, disk.SyncMost) = (TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(900));
            disk.BlocksWrites = true;
        }
        // The clients alone may write too seldom.
        for (var end = Now + HolderJudge.Watched; Now < end;)
        {
            if (!await PlainWrites.WriteAsync(_chance.Pick(Members).Process!.Find(StoreName.Keys)!, "slow", [1]))
            {
                World.Verdicts.Add("progress", $"a write fails on slow disks: {World.Describe()}");
            }
        }
        _reports.JudgeSlowDisks();
    }

    /// <summary>
    /// One command of each log takes seconds on all members. They end at slightly different times. The tree has no
    /// clients, so it gets a session. A member without any work would show no stall, and rightly count as better.
    /// </summary>
    private async Task SlowAllCommandsAsync()
    {
        for (var end = Now + HolderJudge.Watched; Now < end;)
        {
            var length = TimeSpan.FromMilliseconds(_chance.Between(800, 5000));
            foreach (var member in Members)
            {
                member.AppliesFrom = Now + length + TimeSpan.FromMilliseconds(_chance.Between(0, 200));
            }
            foreach (var key in World.Clients.AllKeys.Where(static key => key.Key == 1 && key.Store.HasLog))
            {
                World.Routines.Start(() => World.Clients.SwapAsync(key, _chance.Pick(Members), key.Newest));
            }
            var tree = Members[0].Process!.Find(NodeWorld.Tree)!;
            World.Routines.Start(() => new TimedThing.Session(serial: 0, HolderJudge.Watched).CreateAsync(tree));
            await World.Routines.DelayAsync(length + TimeSpan.FromMilliseconds(_chance.Between(300, 7000)));
        }
    }

    private async Task SetClockWrongAsync()
    {
        var wrong = _chance.Pick(Members);
        wrong.ClockError = TimeSpan.FromSeconds(_chance.Pick([1.3, 20, 3600]) * _chance.Pick([1, -1]));
        await World.Routines.DelayAsync(HolderJudge.SettlesWithin);
        _reports.JudgeClock(wrong);
    }

    /// <summary>A node that compared the clocks without the delay of the link would name this member.</summary>
    private async Task DelayReportsAsync()
    {
        var late = _chance.Pick(Members);
        late.ClockError = TimeSpan.FromMilliseconds(_chance.Between(-800, 800));
        for (var left = 4; left > 0; left--)
        {
            _tools.Accidents.Isolate([late]);
            await World.Routines.DelayAsync(_chance.Between(1200, 3000));
            World.Network.HealAll();
            await World.Routines.DelayAsync(_chance.Between(500, 2500));
        }
    }

    private async Task KeepLeadersAsync(StoreName[] logs, Func<Task> episode)
    {
        var before = Array.ConvertAll(logs, World.LeadersOf);
        await episode();
        foreach (var (log, _) in logs.Zip(before).Where(each => World.LeadersOf(each.First) != each.Second))
        {
            World.Verdicts.Add("leaders", $"the leader of {log} has changed, although it was as good as the others");
        }
    }

    private void Heal()
    {
        World.Network.HealAll();
        foreach (var member in Members)
        {
            member.Conditions.MakePerfect();
            member.ClockError = TimeSpan.Zero;
        }
    }

    /// <summary>The member that a majority follows; null if there is none.</summary>
    private NodeMachine? LeaderOf(StoreName log) => Members.Find(leader => Members.Count(
        member => member.Process!.Find(log)!.Log!.Status.Leader == leader.Process!.Record.Node) > Members.Count / 2);
}

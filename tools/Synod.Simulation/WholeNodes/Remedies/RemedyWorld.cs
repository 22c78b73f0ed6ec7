using Synod.Engine.Lifecycle;
using Synod.Node.Checkup;
using Synod.Node.Strength;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Remedies;

/// <summary>
/// Links are cut and members stop, while an <see cref="ObedientOperator"/> follows <c>synod check</c>. The founders
/// keep the flag that founds, so there is always a reason for a restart. The judges look at the real network.
/// </summary>
internal sealed class RemedyWorld
{
    private const int Rounds = 3;
    private const int ChecksMax = 12;

    /// <summary>The members notice a fault and report it within this time.</summary>
    private static readonly TimeSpan NoticedAfter = TimeSpan.FromSeconds(8);

    private readonly Chance _chance;
    private readonly OperatorTools _tools;

    public RemedyWorld(ulong seed, RemedyBug bug)
    {
        _chance = new Chance(seed);
        World = new NodeWorld(seed, options: new NodeWorldOptions { Founders = seed % 3 == 0 ? 5 : 3, Machines = 8 });
        _tools = new OperatorTools(World, _chance.Fork());
        Operator = new ObedientOperator(_tools, _chance.Fork(), bug);
        Operator.Read += JudgeFinding;
        Operator.Stopping += JudgeStop;
    }

    public NodeWorld World { get; }

    public ObedientOperator Operator { get; }

    public int CutOffs { get; private set; }

    public int MissingLinks { get; private set; }

    private List<NodeMachine> Running => _tools.Members.FindAll(static member => member.IsOn);

    public void Run() => World.Run(async () =>
    {
        World.Clients.Start(StoreName.Keys);
        await _tools.FoundAsync();
        for (var round = 0; round < Rounds; round++)
        {
            Break();
            await World.Routines.DelayAsync(NoticedAfter);
            await Operator.ObeyAsync();
            World.Network.HealAll();
        }
        await RepairAsync();
        if (_chance.OneIn(2))
        {
            var lost = _chance.Pick(_tools.Members);
            lost.Stop();
            Operator.Lost.Add(lost);
            await RepairAsync();
        }
        await _tools.ReadyAsync(_tools.Members);
        await _tools.ProgressAsync();
    });

    private void Break()
    {
        var members = _tools.Shuffled();
        var minority = members[.._chance.Between(1, members.Count / 2)];
        var isSplit = _chance.OneIn(2);
        foreach (var (one, other) in from one in minority from other in members.Except(minority) select (one, other))
        {
            var isCut = isSplit || _chance.OneIn(2);
            World.Network[one.Index, other.Index].IsCut = isCut;
            World.Network[other.Index, one.Index].IsCut = isCut;
        }
        if (_chance.OneIn(4))
        {
            _chance.Pick(members).Stop();
        }
    }

    /// <summary>In a sound network, the remedies must lead to a cluster that needs none.</summary>
    private async Task RepairAsync()
    {
        for (var check = 0; check < ChecksMax; check++)
        {
            await World.Routines.DelayAsync(NoticedAfter);
            if (!await Operator.ObeyAsync())
            {
                return;
            }
        }
        throw new TimeoutException("the remedies never end");
    }

    private void JudgeFinding(Finding finding)
    {
        CutOffs += finding.Check == SilenceRules.CutOff ? 1 : 0;
        MissingLinks += finding.Check == SilenceRules.NoLink ? 1 : 0;
        if (finding.Check == SilenceRules.Down
            && Running.Exists(member => member.Settings.Name == finding.Member && ReachesMajority(member, Running)))
        {
            World.Verdicts.Add("majority's view", $"a member that reaches a majority is called down: {finding.Text}");
        }
    }

    private void JudgeStop(NodeMachine stopped, Finding finding)
    {
        if (CanServe(Running) && !CanServe(Running.FindAll(member => member != stopped)))
        {
            World.Verdicts.Add("remedy", $"it costs the majority: {finding.Text}");
        }
    }

    private bool CanServe(List<NodeMachine> running) =>
        running.FindAll(static member => member.Reachable is not null) is var serving
        && serving.Exists(member => ReachesMajority(member, serving));

    private bool ReachesMajority(NodeMachine member, List<NodeMachine> running) =>
        running.Count(other => other == member || !World.Network[member.Index, other.Index].IsCut)
            > _tools.Members.Count / 2;
}

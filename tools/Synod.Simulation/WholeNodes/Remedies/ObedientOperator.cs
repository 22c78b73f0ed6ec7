using Synod.Node.Checkup;
using Synod.Node.Proofs;
using Synod.Node.Strength;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Remedies;

/// <summary>Advice that the judges of the <see cref="RemedyWorld"/> must find.</summary>
internal enum RemedyBug
{
    None,

    /// <summary>A member that is cut off calls all others down.</summary>
    MinorityJudges,

    /// <summary>A remedy asks for a restart, and does not mention the drain.</summary>
    NoDrain,
}

/// <summary>Runs <c>synod check</c>, and does what the words of each remedy say. It cannot see the network.</summary>
internal sealed class ObedientOperator(OperatorTools tools, Chance chance, RemedyBug bug)
{
    /// <summary>A finding has arrived.</summary>
    public event Action<Finding>? Read;

    /// <summary>It is about to stop a running member.</summary>
    public event Action<NodeMachine, Finding>? Stopping;

    /// <summary>The machines that cannot be started again.</summary>
    public List<NodeMachine> Lost { get; } = [];

    public int DrainsRefused { get; private set; }

    public int Replaced { get; private set; }

    /// <summary>Obeys all remedies of one check.</summary>
    /// <returns>Whether one of them asked for a step that it knows.</returns>
    public async Task<bool> ObeyAsync()
    {
        var findings = await CheckAsync();
        findings.ForEach(finding => Read?.Invoke(finding));
        var hasActed = false;
        foreach (var finding in findings)
        {
            hasActed |= await ObeyAsync(finding);
        }
        return hasActed;
    }

    private static bool Says(Finding finding, string words) =>
        finding.Remedy.Contains(words, StringComparison.OrdinalIgnoreCase);

    /// <summary>Any member can be the first endpoint. Sometimes the command reaches no other one.</summary>
    private async Task<List<Finding>> CheckAsync()
    {
        List<CheckView> views = [];
        var reachesAll = chance.OneIn(2);
        foreach (var member in tools.Shuffled())
        {
            if (member.Reachable is { } process && (views is [] || (reachesAll && views[0].MissesMembers()))
                && await process.CallAsync<CheckView>(ViewAsync) is { } view)
            {
                views.Add(view);
            }
        }
        return views is [] ? [] : [.. CheckView.Merge(views).SelectMany(Planted)];

        static async Task<CheckView?> ViewAsync(Node.NodeLife life)
        {
            await life.Proofs.AskAsync();
            return life.Checkup.View;
        }
    }

    private IEnumerable<Finding> Planted(Finding finding) => bug switch
    {
        RemedyBug.NoDrain =>
            [finding with { Remedy = finding.Remedy.Replace(StrengthRules.DrainFirst, "", StringComparison.Ordinal) }],
        RemedyBug.MinorityJudges when finding.Check == SilenceRules.CutOff =>
            from member in tools.Members
            where finding.Problem.Contains(member.Settings.Name, StringComparison.Ordinal)
            select new Finding(SilenceRules.Down, member.Settings.Name, "it is silent", "Start or restart it."),
        _ => [finding],
    };

    private async Task<bool> ObeyAsync(Finding finding)
    {
        if (Says(finding, "start the members that do not run"))
        {
            tools.Members.Where(static member => !member.IsOn).Except(Lost).ToList().ForEach(Start);
            return true;
        }
        if (tools.Members.Find(member => member.Settings.Name == finding.Member) is not { } named)
        {
            return false;
        }
        if (Lost.Contains(named) && Says(finding, "synod member replace"))
        {
            await tools.ReadyAsync(await tools.AddAsync());
            await tools.RemoveAsync(named);
            Lost.Remove(named);
            Replaced++;
            return true;
        }
        if (Says(finding, "restart") && !Lost.Contains(named))
        {
            await RestartAsync(named, finding);
            return true;
        }
        return false;
    }

    private async Task RestartAsync(NodeMachine member, Finding finding)
    {
        if (member.IsOn && Says(finding, "synod member drain") && !await DrainAsync(member))
        {
            DrainsRefused++;
            return;
        }
        if (member.IsOn)
        {
            Stopping?.Invoke(member, finding);
            await member.TerminateAsync();
        }
        if (Says(finding, "without --initial-cluster-state new"))
        {
            member.Settings = tools.AsExisting(member);
        }
        Start(member);
    }

    private void Start(NodeMachine member) => tools.Start(member);

    private async Task<bool> DrainAsync(NodeMachine member) =>
        member.Reachable is { Record.Node: var id } && chance.Pick(tools.Members).Reachable is { } asked
        && await asked.CallAsync<object>(async life => await life.Drains.RequestAsync(id, isUndo: false))
            is DrainResult.Done;
}

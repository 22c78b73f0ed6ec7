using Synod.Paxos;
using Synod.Registers.Deletion;
using Synod.Simulation.Judges;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// When a node reports a change of members as complete, the new members have all that the old ones have decided.
/// Otherwise a loss shows only if no write or catch-up repairs it before the wrong quorum is read.
/// </summary>
internal sealed class RescanJudge(RegisterWorld world)
{
    private readonly Dictionary<(ulong Configuration, NodeId Node), ulong> _horizons = [];
    private ulong _judgedUpTo = 1;

    public void Told(int machine, ulong configuration, HorizonState horizons) =>
        _horizons[(configuration, world.Machines[machine].Id)] = horizons.OfAbsent;

    /// <param name="configuration">The number of the new configuration.</param>
    /// <param name="horizons">The durable horizons of the reporting node.</param>
    public void Completed(ulong configuration, HorizonState horizons)
    {
        if (configuration <= _judgedUpTo)
        {
            return;
        }
        _judgedUpTo = configuration;
        foreach (var chosen in world.Proposals.Chosen.Values)
        {
            if (chosen.Configuration < configuration && !chosen.Head.IsTombstone
                && !world.Proposals.From(chosen.Key, chosen.Ballot).Any(Replaces))
            {
                world.Verdicts.Add("members", $"configuration {configuration} is complete without {chosen}");
            }
        }
        var old = world.Members.Numbered(configuration - 1);
        if (old.IsChosenBy(old.Voters.Where(each => _horizons.GetValueOrDefault((old.Number, each)) > horizons.Common)))
        {
            world.Verdicts.Add("members", $"configuration {configuration} lacks the horizon of an old quorum");
        }

        // A chosen tombstone can be removed already.
        bool Replaces(StoredProposal later) =>
            (later.Configuration >= configuration || later.Head.IsTombstone) && world.Proposals.MayBeChosen(later);
    }
}

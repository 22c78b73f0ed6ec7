using Synod.Node.Logging;
using Synod.Simulation.WholeNodes.Services;

namespace Synod.Simulation.WholeNodes.Slowness;

/// <summary>Judges that log, status and metrics name the member that is slow or wrong, and no other.</summary>
internal sealed class ReportJudge(NodeWorld world, IReadOnlyList<NodeMachine> members)
{
    private const int LookEveryMilliseconds = 100;

    /// <summary>Call it when the keys of a member have stalled for several seconds.</summary>
    public void JudgeStall(NodeMachine slow, bool isDisk)
    {
        var (cause, line) = isDisk
            ? ("disk_stalled", nameof(SlownessLog.DiskStalled))
            : ("apply_stalled", nameof(SlownessLog.ApplyStalled));
        var metrics = MetricsOf(slow);
        Require(slow.Process!.CountOf(line) > 0, $"the log of {slow} has no line {line}");
        Require(!slow.IsReady && metrics["synod_node_ready"] == 0, $"{slow} is ready");
        Require(metrics[$"synod_{cause}"] > 0, $"no metric of {slow} shows {cause}");
        foreach (var member in members)
        {
            var weaknesses = member.Process!.Life.Health.Weaknesses;
            Require(
                weaknesses.Any(each => each.Cause == cause && each.Stores.Contains("keys"))
                    && weaknesses.All(each => each.Member == slow.Settings.Name),
                $"{member} does not blame {slow} for {cause}: {string.Join(' ', weaknesses.Select(w => w.Text))}");
            Require(member == slow || member.IsReady, $"{member} is not ready beside {slow}");
            Require(
                member.Process.FailuresTolerated < members.Count / 2, $"{member} counts on the vote of {slow}");
        }
    }

    /// <summary>Call it when all disks have been slow for many writes.</summary>
    public void JudgeSlowDisks()
    {
        foreach (var member in members)
        {
            Require(member.Process!.CountOf(nameof(SlownessLog.DiskSlow)) > 0, $"{member} logs no slow disk");
            Require(MetricsOf(member)["synod_disk_slow"] == 1, $"no metric of {member} shows its slow disk");
            Require(Named(member, "disk_slow").Count == members.Count, $"{member} does not name all slow disks");
        }
    }

    /// <summary>Call it when the clock has been wrong for several seconds.</summary>
    public void JudgeClock(NodeMachine wrong)
    {
        foreach (var member in members)
        {
            Require(member.Process!.CountOf(nameof(SlownessLog.ClockDiffers)) > 0, $"{member} logs no wrong clock");
            Require(Named(member, "clock").Contains(wrong.Settings.Name), $"{member} does not name {wrong}'s clock");
        }
    }

    /// <summary>Judges that no member names a right clock. It runs until the episode has ended.</summary>
    public async Task WatchClocksAsync(Task episode)
    {
        for (; !episode.IsCompleted; await world.Routines.DelayAsync(LookEveryMilliseconds))
        {
            var right = members.Where(static each => each.ClockError.Duration() < TimeSpan.FromSeconds(1))
                .Select(static each => each.Settings.Name).ToList();
            foreach (var member in members)
            {
                member.Process!.Life.Health.Refreshed(); // As an open console does, so each status has its proofs.
                Require(!Named(member, "clock").Intersect(right).Any(), $"{member} names a clock that is right");
            }
        }
        await episode;
    }

    private static List<string> Named(NodeMachine asked, string check) =>
        [.. asked.Process!.Life.Checkup.Warnings.Where(each => each.Check == check).Select(static each => each.Member)];

    private static Dictionary<string, long> MetricsOf(NodeMachine member)
    {
        using var meters = member.Process!.Life.Measure(scope: member.Process);
        return Monitoring.Scrape(member.Process);
    }

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            world.Verdicts.Add("reports", otherwise);
        }
    }
}

using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>What happens in a <see cref="ClusterLife"/>.</summary>
internal sealed class Episodes(ClusterLife life, OperatorTools tools, TrafficJudge traffic, Chance chance)
{
    /// <summary>The object store takes no chunk with so little free space.</summary>
    private const long BelowReserveBytes = 400 << 20;

    private static readonly TimeSpan BackupMax = TimeSpan.FromMinutes(5);

    /// <summary>The only member with a fault that never heals. A second one would leave no healthy majority.</summary>
    private NodeMachine? _hurt;

    private Routines Routines => life.World.Routines;

    public Func<Task> Draw()
    {
        (Hardships Needs, Func<Task> Run)[] all =
        [
            (Hardships.None, RestAsync), (Hardships.Deployments, DeployAsync), (Hardships.Deployments, DeployAsync),
            (Hardships.NewDisks, ReplaceDiskAsync), (Hardships.Absence, StayAwayAsync),
            (Hardships.NoSpace, FillDiskAsync), (Hardships.SlowBackups, BackUpSlowlyAsync),
        ];
        return chance.Pick(Array.FindAll(all, episode => life.Has(episode.Needs))).Run;
    }

    public Task RestAsync() => Routines.DelayAsync(chance.Between(30_000, 60_000));

    public async Task DeployAsync()
    {
        var wipes = life.Has(Hardships.NewDisks) && chance.OneIn(life.HasDays ? 10 : 2);
        foreach (var member in tools.Shuffled())
        {
            await RestartAsync(member, wipes, () => Routines.DelayAsync(chance.Between(100, 2000)));
        }
    }

    /// <summary>May add a fault that no operator removes.</summary>
    public void Hurt()
    {
        var member = _hurt ?? chance.Pick(life.Members);
        var medium = member.Disk[StoreName.Keys];
        var files = medium.Names
            .Where(name => name.StartsWith("values-", StringComparison.Ordinal) && medium.Cache(name).Length > 0)
            .ToList();
        if (life.Has(Hardships.Rot) && files.Count > 0 && chance.OneIn(2))
        {
            var file = chance.Pick(files);
            medium.Rot(file, chance.Below((int)medium.Cache(file).Length), bits: 1);
            _hurt = member;
            life.Note($"rot on m{member.Index + 1}");
        }
        if (life.Has(Hardships.FullDisk) && !member.Disk.IsCrowded && chance.OneIn(3))
        {
            (_hurt = member).Disk.LeaveFree(BelowReserveBytes);
            life.Note($"full disk on m{member.Index + 1}");
        }
    }

    private Task ReplaceDiskAsync() =>
        RestartAsync(chance.Pick(life.Members), wipes: true, () => Routines.DelayAsync(1000));

    private Task StayAwayAsync() => RestartAsync(_hurt ?? chance.Pick(life.Members), wipes: false, async () =>
    {
        life.CalmSince = tools.Accidents.AreOn ? Instant.Never : life.Now;
        for (var minutes = chance.Between(2, 4); minutes > 0; minutes--)
        {
            await Routines.DelayAsync(TimeSpan.FromMinutes(1));
            await tools.ProgressAsync();
        }
    });

    private async Task FillDiskAsync()
    {
        var member = _hurt ?? chance.Pick(life.Members);
        var wasCrowded = member.Disk.IsCrowded;
        life.CalmSince = Instant.Never;
        member.Disk.LeaveFree(chance.Pick([0, 100_000]));
        await RestAsync();
        await tools.ProgressAsync();
        member.Disk.LeaveFree(wasCrowded ? BelowReserveBytes : null);
        traffic.Starts++;
    }

    /// <summary>The backup may fail or be given up. The judges watch the other clients.</summary>
    private async Task BackUpSlowlyAsync()
    {
        if (life.Pick(StoreName.Keys, chance)?.Process is { } process)
        {
            traffic.Starts++;
            await process.CallAsync(async node =>
            {
                using var patience = new Deadline(node.Context.Machine, BackupMax, default);
                await using var reader = new SlowReader(node.Context.Machine);
                try
                {
                    return await node.BackupAsync(reader, patience.Token);
                }
                catch (Exception e) when (e is BackupException or OperationCanceledException or IOException)
                {
                    life.Note($"no backup ({e.Message})");
                    return null;
                }
            });
        }
    }

    private async Task RestartAsync(NodeMachine member, bool wipes, Func<Task> meanwhile)
    {
        life.CalmSince = Instant.Never;
        if (chance.OneIn(4))
        {
            member.Stop();
        }
        await member.TerminateAsync();
        if (wipes)
        {
            member.Wipe();
            member.Settings = member.Settings.Discovery is null ? tools.AsExisting(member) : member.Settings;
            _hurt = _hurt == member ? null : _hurt;
        }
        await meanwhile();
        life.CalmSince = Instant.Never;
        traffic.Starts++;
        tools.Start(member);
        await life.RegainStrengthAsync();
    }
}

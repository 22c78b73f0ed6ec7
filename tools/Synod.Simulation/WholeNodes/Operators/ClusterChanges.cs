using Synod.Hosting.Backup;
using Synod.Node;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>Changes of the stores and members, and new clusters. Former members start again afterwards.</summary>
internal sealed class ClusterChanges(NodeWorld world, OperatorTools tools, LostDisks disks, Chance chance)
{
    /// <summary>The others must serve alone.</summary>
    public async Task StopMinorityAsync()
    {
        var stopped = tools.Shuffled()[..(tools.Members.Count / 2)];
        stopped.ForEach(static member => member.Stop());
        await tools.ProgressAsync();
        stopped.ForEach(member => tools.Start(member));
        await tools.ReadyAsync(stopped);
    }

    /// <summary>One member gets a new flag. Sometimes another one is dead then, and is replaced afterwards.</summary>
    public async Task AddStoreAsync()
    {
        var (order, store) = (tools.Shuffled(), chance.Pick([.. NodeWorld.OtherStores.Except(world.Stores)]));
        var (member, dead) = (order[0], chance.OneIn(3) ? order[1] : null);
        dead?.Stop();
        member.Stop();
        world.Stores.Add(store);
        world.Clients.Start(store);
        tools.Start(member, [store]);
        if (dead is not null)
        {
            await tools.AddAsync();
            await tools.RemoveAsync(dead);
            await tools.ReadyAsync(tools.Members);
            await tools.AwaitRemovalAsync();
        }
        await tools.ReadyAsync(member);
    }

    /// <summary>Afterwards the removed member starts again with its disk.</summary>
    public async Task ReplaceAsync()
    {
        var (old, removesFirst) = (chance.Pick(tools.Members), chance.OneIn(2));
        if (chance.OneIn(2))
        {
            old.Stop();
        }
        var (disk, settings) = (old.Disk, old.Settings);
        if (removesFirst)
        {
            await tools.RemoveAsync(old);
            await tools.AddAsync();
        }
        else
        {
            // Without the answer, only the readiness of the members tells when a disk may go.
            await tools.AddAsync();
            await tools.RemoveAsync(old, isInterrupted: true);
        }
        await tools.ReadyAsync(tools.Members[^1]);
        if (chance.OneIn(2))
        {
            await tools.ReadyAsync(tools.Members);
            await disks.WipeAsync(chance.Pick(tools.Members));
        }
        await tools.AwaitRemovalAsync();
        await RunOldMemberAsync(old, disk, settings);
    }

    /// <summary>All disks are lost. The new cluster has the first settings, and grows as the old one did.</summary>
    public async Task RestoreAsync() => await RestoreFromAsync(await TakeBackupAsync());

    /// <summary>The backup cannot know of the restore or the recovery that has followed it.</summary>
    public async Task RestoreOlderBackupAsync()
    {
        var older = await TakeBackupAsync();
        await (chance.OneIn(2) ? RestoreAsync() : RecoverAsync());
        await tools.ProgressAsync();
        await RestoreFromAsync(older);
    }

    /// <summary>The survivor has missed writes, and all others are lost as soon as it is ready again.</summary>
    public async Task RecoverAsync()
    {
        var (survivor, old) = tools.Shuffled() is [var first, var second, ..] ? (first, second) : default;
        survivor.Stop();
        await tools.ProgressAsync();
        var (began, disk, settings) = (world.Scheduler.Now, old.Disk, old.Settings);
        tools.Start(survivor);
        await tools.ReadyAsync(survivor);
        await LoseClusterAsync(began, isRecovery: true);
        tools.Members.RemoveAll(member => member != survivor);
        new OfflineTool(survivor).Recover();
        tools.Start(survivor);
        await tools.AuditAsync(survivor, replacesLostContent: true);
        await tools.ReadyAsync(survivor);
        await ContinueAsync(old, disk, settings);
    }

    public static async Task<byte[]?> BackUpAsync(NodeLife life)
    {
        using var file = new MemoryStream();
        try
        {
            await life.BackupAsync(file, default);
            return file.ToArray();
        }
        catch (BackupException)
        {
            return null; // The operator tries again.
        }
    }

    private async Task<(byte[] File, Instant Began)> TakeBackupAsync()
    {
        byte[]? backup = null;
        var began = world.Scheduler.Now;
        await tools.RetryAsync("no backup succeeds", async () =>
            chance.Pick(tools.Members) is { IsReady: true, Process: { } source }
            && (backup = await source.CallAsync(BackUpAsync)) is not null);
        await tools.ProgressAsync();
        return (backup!, began);
    }

    private async Task RestoreFromAsync((byte[] File, Instant Began) backup)
    {
        var (old, disk, settings) = (tools.Members[^1], tools.Members[^1].Disk, tools.Members[^1].Settings);
        await LoseClusterAsync(backup.Began, isRecovery: false);
        await tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup.File));
        await tools.AuditAsync(tools.Members[0]);
        await ContinueAsync(old, disk, settings);
    }

    private async Task LoseClusterAsync(Instant keptBefore, bool isRecovery)
    {
        tools.Members.ForEach(static member => member.Stop());
        await tools.Accidents.PauseAsync();
        await tools.RestClientsAsync();
        world.Clients.Origin = null;
        world.ReportLoss(keptBefore, isRecovery);
        foreach (var key in world.Clients.AllKeys)
        {
            key.AcceptLossSince(keptBefore);
        }
    }

    /// <summary>Grows a new cluster, and then starts a member of the lost one.</summary>
    private async Task ContinueAsync(NodeMachine old, NodeDisk disk, CommandLine settings)
    {
        world.Clients.Rest = false;
        tools.Accidents.AreOn = true;
        await tools.GrowAsync();
        await RunOldMemberAsync(old, disk, settings);
    }

    /// <summary>
    /// Starts the disk of a former member at its address. A present member there is stopped meanwhile.
    /// </summary>
    private async Task RunOldMemberAsync(NodeMachine machine, NodeDisk disk, CommandLine settings)
    {
        machine.Stop();
        var present = (machine.Disk, machine.Settings);
        (machine.Disk, machine.Settings, disk.IsSuspect) = (disk, settings, true);
        machine.Say("has the disk of a former member");
        machine.Start();
        await world.Routines.DelayAsync(chance.Between(1000, 3000));
        machine.Stop();
        (machine.Disk, machine.Settings) = present;
        if (tools.Members.Contains(machine))
        {
            tools.Start(machine);
            await tools.ReadyAsync(machine);
        }
    }
}

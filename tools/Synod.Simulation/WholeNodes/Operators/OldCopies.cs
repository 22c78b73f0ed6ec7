using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Mistakes with copies of a disk. A member that has seen more is always there to notice them (decision 0041).
/// </summary>
internal sealed class OldCopies(NodeWorld world, OperatorTools tools, LostDisks disks, Chance chance)
{
    /// <summary>Within this time, connected peers have reported and saved each other's progress.</summary>
    private static readonly TimeSpan ReportTime = ProgressGate.RepeatEvery * 1.2;

    private (NodeMachine Founder, NodeDisk Disk, ulong? Origin)? _first;

    /// <summary>Copies a founder before the cluster grows.</summary>
    public void TakeFirstCopy() => _first = (tools.Members[0], tools.Members[0].Disk.Copy(), world.Clients.Origin);

    /// <summary>
    /// Sometimes only one store goes back, the member was refilled since the copy, or it meets its peers only later.
    /// </summary>
    public async Task PutBackOldCopyAsync()
    {
        var member = chance.Pick(tools.Members);
        var (isRefilled, stores) = (chance.OneIn(4), world.Stores.FindAll(member.Disk.Has));
        var copy = await CopyAsync(member, isRefilled ? () => disks.WipeAsync(member) : null);
        member.Stop();
        if (stores.Count > 0 && chance.OneIn(3))
        {
            member.Disk.PutBack(chance.Pick(stores), copy);
        }
        else
        {
            member.Disk = copy;
        }
        member.Say("has its old disk");
        var isCutOff = chance.OneIn(2);
        tools.Accidents.Isolate(isCutOff ? [member] : []);
        tools.Start(member);
        await world.Routines.DelayAsync(isCutOff ? 2000 : 0);
        world.Network.HealAll();
        await tools.ReadyAsync(member);
    }

    /// <summary>A founder returns with a copy from before the cluster grew, when it may have been alone.</summary>
    public async Task PutBackFirstCopyAsync()
    {
        if (_first is not var (member, copy, origin) || origin != world.Clients.Origin
            || !tools.Founders.Contains(member))
        {
            await PutBackOldCopyAsync();
            return;
        }
        await CopyAsync(member);
        member.Stop();
        (member.Disk, _first) = (copy, null);
        var old = copy.Record!.Identity;
        tools.Start(member);
        await tools.UntilAsync(
            () => $"{member} keeps its old copy", () => member.IsReady && member.Process!.Record.Identity != old);
    }

    /// <summary>
    /// A minority misses writes. Then another member returns from an old copy, and the members that know those writes
    /// are cut off right after its start.
    /// </summary>
    public async Task PutBackOldCopyBesideLaggardsAsync()
    {
        await tools.CalmAsync();
        var (order, half) = (tools.Shuffled(), tools.Members.Count / 2);
        var (member, laggards, witnesses) = (order[^1], order[..half], order[half..^1]);
        var copy = member.Disk.Copy();
        tools.Accidents.Isolate(laggards);
        await tools.ProgressAsync();
        await world.Routines.DelayAsync(ReportTime);
        member.Stop();
        member.Disk = copy;
        member.Say("has its old disk");
        tools.Start(member);
        var process = member.Process!;
        await tools.UntilAsync(
            () => $"{member} does not start",
            () => process.IsServing || process.CountOf(nameof(NodeLog.DamageFound)) > 0);
        tools.Accidents.Isolate(witnesses);
        await world.Routines.DelayAsync(chance.Between(2000, 4000));
        world.Network.HealAll();
        await tools.ReadyAsync(member);
    }

    /// <summary>A second node has the name of a running member, and a copy of its disk or an empty one.</summary>
    public async Task StartCloneAsync()
    {
        var (member, clone) = (chance.Pick(tools.Members), tools.FreeMachine);
        (clone.Disk, clone.Settings) = (await CopyAsync(member), member.Settings);
        if (chance.OneIn(2))
        {
            clone.Wipe();
            clone.Settings = tools.AsExisting(member);
        }
        clone.Disk.IsSuspect = member.Disk.IsSuspect = true;
        tools.Start(clone);
        await world.Routines.DelayAsync(chance.Between(500, 4000));
        clone.Stop();
        await world.Routines.DelayAsync(ReportTime);
        await tools.ReadyAsync(member);
    }

    /// <summary>
    /// Takes a snapshot of a running member, and waits until its peers know that it has come further.
    /// </summary>
    private async Task<NodeDisk> CopyAsync(NodeMachine member, Func<Task>? meanwhile = null)
    {
        var copy = member.Disk.Copy();
        member.Say("is copied");
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        await tools.CalmAsync();
        await tools.ProgressAsync();
        await world.Routines.DelayAsync(ReportTime);
        return copy;
    }
}

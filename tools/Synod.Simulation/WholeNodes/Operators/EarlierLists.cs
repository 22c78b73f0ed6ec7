using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Mistakes with copies of files that are older than the list of members. The members that have seen more are down when
/// the copy starts, so only its wait for today's voters protects their writes (decision 0041).
/// </summary>
internal sealed class EarlierLists(NodeWorld world, OperatorTools tools, Chance chance)
{
    private const int MembersMax = 5;

    private readonly List<(NodeMachine Machine, string Name, NodeDisk Disk, ulong? Origin)> _copies = [];

    /// <summary>Copies the files of a member. Call it before each change of the members.</summary>
    public void TakeCopy()
    {
        var member = chance.Pick(tools.Members);
        _copies.Add((member, member.Settings.Name, member.Disk.CopyFiles(), world.Clients.Origin));
    }

    /// <summary>
    /// The cluster grows while a member is down. That member then writes with the new ones only, and its copy starts
    /// beside those that have missed the writes.
    /// </summary>
    public async Task PutBackCopyOfEarlierListAsync()
    {
        await tools.CalmAsync();
        var earlier = _copies.FindAll(copy => copy.Origin == world.Clients.Origin
            && tools.Members.Contains(copy.Machine) && copy.Machine.Settings.Name == copy.Name);
        var (member, _, copy, _) = earlier.Count > 0 && chance.OneIn(2) ? chance.Pick(earlier) : default;
        member ??= chance.Pick(tools.Members);
        await member.TerminateAsync();
        copy ??= member.Disk.CopyFiles();
        _copies.RemoveAll(taken => taken.Disk == copy);
        var laggards = tools.Shuffled().Except([member]).Take(MembersMax / 2).ToList();
        while (tools.Members.Count < MembersMax)
        {
            await tools.ReadyAsync(await tools.AddAsync());
        }
        await tools.ProgressAsync();
        await world.Routines.DelayAsync(ProgressGate.RepeatEvery * 2);

        var writers = tools.Members.Except(laggards).ToList();
        await Task.WhenAll(laggards.Select(static laggard => laggard.TerminateAsync()));
        tools.Start(member);
        await tools.ProgressAsync();
        await world.Routines.DelayAsync(ProgressGate.RepeatEvery * 2);
        await Task.WhenAll(writers.Select(static writer => writer.TerminateAsync()));

        member.Disk = copy;
        member.Say("has a copy of its old files");
        laggards.Append(member).ToList().ForEach(machine => tools.Start(machine));
        await world.Routines.DelayAsync(chance.Between(3000, 8000));
        writers.Except([member]).ToList().ForEach(writer => tools.Start(writer));
        await tools.ReadyAsync(tools.Members);
    }
}

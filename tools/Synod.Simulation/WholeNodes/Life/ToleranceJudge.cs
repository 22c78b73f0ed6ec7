using Synod.Engine.Lifecycle;
using Synod.Paxos;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// Judges that a planned step never lowers the number of machines that a store can lose with their disks. It looks at
/// processes and files, not at what the members report. No accident may happen meanwhile.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="chunks">The content of objects with one chunk each, which no client deletes.</param>
internal sealed class ToleranceJudge(NodeWorld world, params IReadOnlyList<byte[]> chunks)
{
    private const int LookEveryMilliseconds = 20;

    private IEnumerable<NodeProcess> Running => world.Machines.Select(static machine => machine.Process)
        .OfType<NodeProcess>().Where(static process => process is { IsServing: true, Fault: null });

    public async Task WatchAsync(Func<Task> step)
    {
        var before = world.Stores.Prepend(StoreName.Keys).Select(store =>
        {
            var applied = Running.Min(process => process.Find(store)!.Log?.Status.AppliedUpTo.Number ?? 0);
            return (Store: store, Applied: applied, Failures: FailuresOf(store, applied));
        }).ToList();
        var running = step();
        for (; !running.IsCompleted; await world.Routines.DelayAsync(LookEveryMilliseconds))
        {
            foreach (var (store, applied, failures) in before)
            {
                if (FailuresOf(store, applied) is var now && now < failures)
                {
                    world.Verdicts.Add(
                        "tolerance", $"{store} can take {now} failures instead of {failures}: {world.Describe()}");
                }
            }
        }
        await running;
    }

    /// <summary>Whether a file of chunks has this content, alone or in a pack.</summary>
    public static bool HasChunk(NodeMachine machine, byte[] content) => machine.Disk.Chunks?.Tree
        .SelectMany(static directory => directory.Medium.Names.Select(directory.Medium.Snapshot))
        .Any(file => file.AsSpan().IndexOf(content) >= 0) == true;

    private static int Among(Configuration voters, IEnumerable<NodeProcess> processes) =>
        processes.Count(process => voters.IsVoter(process.Record.Node));

    private static int BeyondMajority(Configuration voters, IEnumerable<NodeProcess> processes) =>
        Among(voters, processes) - (voters.Voters.Count / 2) - 1;

    private int FailuresOf(StoreName store, ulong applied) =>
        store.HasLog ? OfLog(store, applied)
        : store == StoreName.Objects ? chunks.Select(OfChunk).Append(OfRegisters(store)).Min()
        : OfRegisters(store);

    /// <summary>A voter counts only if it has all that was applied before the step.</summary>
    private int OfLog(StoreName store, ulong applied)
    {
        var filled = Running.Where(process => process.Find(store)?.Log?.Status.AppliedUpTo.Number >= applied).ToList();
        var list = filled.Select(process => process.Find(store)!.Log!.Membership.List).MaxBy(static l => l?.Number)!;
        return BeyondMajority(list.Voters, filled);
    }

    /// <summary>Until all registers are written under new voters, they also need half of the previous ones.</summary>
    private int OfRegisters(StoreName store)
    {
        var list = Running.Select(static process => process.Keys.Node.Membership.List).MaxBy(static l => l?.Number)!;
        var holders = Running.Where(process => process.Find(store) is not null).ToList();
        var failures = BeyondMajority(list.Voters, holders);
        return list.PreviousVoters is not { } previous
            || holders.Exists(process => process.Find(store)!.Store.Status.WrittenUnder >= list.Voters.Number)
                ? failures
                : Math.Min(failures, Among(previous, holders) - ((previous.Voters.Count + 1) / 2));
    }

    private int OfChunk(byte[] content) => Running.Count(process => HasChunk(process.Machine, content)) - 1;
}

using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// Judges that no move leaves an acknowledged chunk with fewer than two copies, and that no member's status promises
/// more copies than exist. It watches what the chunk files of each machine store and delete, not what members report.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="list">Returns the newest list of members, or null.</param>
internal sealed class CopyJudge(NodeWorld world, Func<MemberList?> list)
{
    private const int CopiesMin = 2;

    /// <summary>
    /// No member can see at once that a machine has lost its power. The last report of a member holds for four seconds,
    /// an accident can delay it by two, and a status is renewed four times in a second.
    /// </summary>
    private static readonly TimeSpan LossIsNoticedWithin = TimeSpan.FromSeconds(6.5);

    private readonly Dictionary<NodeDisk, (NodeMachine Machine, HashSet<ChunkId> Chunks)> _disks = [];

    /// <summary>
    /// These disks are lost. They count until the content has its strength again, because no move took them.
    /// </summary>
    private readonly HashSet<NodeDisk> _excused = [];

    /// <summary>
    /// A status may count these lost disks until the given time, or until their member is ready with another disk.
    /// </summary>
    private readonly Dictionary<NodeDisk, Instant> _unnoticed = [];
    private MemberList? _list;

    /// <summary>Returns the chunks of the objects that no client has begun to replace.</summary>
    public Func<IEnumerable<ChunkId>> Needed { get; set; } = static () => [];

    /// <summary>The chunks that were written to disks which did not have them.</summary>
    public long Written { get; private set; }

    /// <summary>The writes that were acknowledged with only two copies of a chunk.</summary>
    public int AcknowledgedWithTwo { get; private set; }

    public BlobEnvironment Watch(NodeMachine machine, BlobEnvironment environment)
    {
        _disks.TryAdd(machine.Disk, (machine, []));
        return environment with { Disk = new WatchedDisk(this, environment.Disk, _disks[machine.Disk].Chunks) };
    }

    public void Excuse(NodeDisk lost)
    {
        _excused.Add(lost);
        _unnoticed[lost] = world.Scheduler.Now + LossIsNoticedWithin;
    }

    /// <summary>Forgets the disks that are lost, or belong to a cluster that is.</summary>
    public void ForgetExcused()
    {
        _excused.ToList().ForEach(disk => _disks.Remove(disk));
        _excused.Clear();
    }

    public IReadOnlySet<ChunkId> ChunksOn(NodeMachine machine) => _disks.GetValueOrDefault(machine.Disk).Chunks ?? [];

    /// <summary>
    /// Judges the statuses all the time, and the copies after each change of members.
    /// </summary>
    public async Task RunAsync()
    {
        for (; ; await world.Routines.DelayAsync(25))
        {
            if (list() is { } newest && (newest.Origin != _list?.Origin || newest.Number > _list.Number))
            {
                _list = newest;
                Judge(Needed(), "after a change of members");
            }
            JudgeStatuses(Needed(), "in passing");
        }
    }

    /// <param name="chunks">Acknowledged chunks.</param>
    /// <param name="when">For the verdict.</param>
    public void Judge(IEnumerable<ChunkId> chunks, string when)
    {
        if (Weakest(chunks, _excused.Contains) is { Copies: < CopiesMin } weakest)
        {
            world.Verdicts.Add("copies", $"{when}, {weakest}");
        }
        JudgeStatuses(chunks, when);
    }

    public void JudgeAcknowledged(IReadOnlyList<ChunkId> chunks)
    {
        const string When = "at its acknowledgement";
        AcknowledgedWithTwo += Weakest(chunks, _unnoticed.ContainsKey)?.Copies == CopiesMin ? 1 : 0;
        Judge(chunks, When);
        JudgeSurvival(chunks, When);
    }

    /// <summary>Each chunk must be on a disk that exists now.</summary>
    public void JudgeSurvival(IEnumerable<ChunkId> chunks, string when)
    {
        if (Weakest(chunks, static _ => false) is { Copies: 0 } weakest)
        {
            world.Verdicts.Add("survival", $"{when}, {weakest.Id} is on no disk");
        }
    }

    private void JudgeStatuses(IEnumerable<ChunkId> chunks, string when)
    {
        foreach (var (disk, until) in _unnoticed.ToList())
        {
            var machine = _disks.GetValueOrDefault(disk).Machine;
            if (machine is null || until <= world.Scheduler.Now || (machine.Disk != disk && machine.IsReady))
            {
                _unnoticed.Remove(disk);
            }
        }
        if (Weakest(chunks, _unnoticed.ContainsKey) is not { } weakest)
        {
            return;
        }
        var members = list();
        foreach (var machine in world.Machines)
        {
            if (machine.Process is { IsServing: true } process && IsListed(machine, members)
                && process.DisksToleratedMax is > 0 and var tolerated
                && tolerated >= weakest.Copies)
            {
                world.Verdicts.Add("status", $"{when}, {machine} says that {tolerated} can be lost, but {weakest}");
            }
        }
    }

    /// <summary>The chunk with the fewest copies; null if there is no chunk.</summary>
    /// <param name="chunks">The chunks.</param>
    /// <param name="stillCounts">Selects the lost disks whose copies count.</param>
    private Holding? Weakest(IEnumerable<ChunkId> chunks, Func<NodeDisk, bool> stillCounts)
    {
        var members = list();
        var disks = _disks
            .Where(each => stillCounts(each.Key)
                || (each.Value.Machine.Disk == each.Key && IsListed(each.Value.Machine, members)))
            .Select(static each => each.Value)
            .ToList();
        Holding? weakest = null;
        foreach (var id in chunks)
        {
            var copies = 0;
            foreach (var disk in disks)
            {
                copies += disk.Chunks.Contains(id) ? 1 : 0;
            }
            if (weakest is null || copies < weakest.Copies)
            {
                weakest = new Holding(id, [.. disks.Where(d => d.Chunks.Contains(id)).Select(static d => d.Machine)]);
            }
        }
        return weakest;
    }

    /// <summary>The operator may discard the disk of a member that has left the list.</summary>
    private static bool IsListed(NodeMachine machine, MemberList? members) =>
        members?.Members.Any(member => member.Name == machine.Settings?.Name) != false;

    private sealed record Holding(ChunkId Id, List<NodeMachine> Holders)
    {
        public int Copies => Holders.Count;

        public override string ToString() => $"{Id} is only on [{string.Join(", ", Holders)}]";
    }

    private sealed class WatchedDisk(CopyJudge judge, IChunkDisk files, HashSet<ChunkId> stored) : IChunkDisk
    {
        public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => files.ReadAsync(id);

        public async Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) =>
            Note(id, await files.KeepAsync(id, content));

        public async Task<ChunkStatus> FindAsync(ChunkId id) => Note(id, await files.FindAsync(id));

        public Task<ChunkStatus> DeleteAsync(ChunkId id)
        {
            stored.Remove(id);
            judge.Judge(judge.Needed().Where(needed => needed == id).Take(1), "after a deletion");
            return files.DeleteAsync(id);
        }

        /// <summary>A restore writes files, and a crash undoes deletions.</summary>
        public async Task<IReadOnlyList<ChunkId>> ListAsync()
        {
            var chunks = await files.ListAsync();
            stored.UnionWith(chunks);
            return chunks;
        }

        private ChunkStatus Note(ChunkId id, ChunkStatus status)
        {
            judge.Written += status == ChunkStatus.Done && stored.Add(id) ? 1 : 0;
            return status;
        }
    }
}

using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Engine.Membership;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// Judges that no move leaves an acknowledged chunk with fewer than two copies. It watches what the chunk files of each
/// machine store and delete, not what the members report.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="list">Returns the newest list of members, or null.</param>
internal sealed class CopyJudge(NodeWorld world, Func<MemberList?> list)
{
    private const int CopiesMin = 2;

    private readonly Dictionary<NodeDisk, (NodeMachine Machine, HashSet<ChunkId> Chunks)> _disks = [];

    /// <summary>
    /// These disks are lost. They count until the content has its strength again, because no move took them.
    /// </summary>
    private readonly HashSet<NodeDisk> _excused = [];
    private MemberList? _list;

    /// <summary>Returns the chunks of the objects that no client has begun to replace.</summary>
    public Func<IEnumerable<ChunkId>> Needed { get; set; } = static () => [];

    /// <summary>The chunks that were written to disks which did not have them.</summary>
    public long Written { get; private set; }

    public BlobEnvironment Watch(NodeMachine machine, BlobEnvironment environment)
    {
        _disks.TryAdd(machine.Disk, (machine, []));
        return environment with { Disk = new WatchedDisk(this, environment.Disk, _disks[machine.Disk].Chunks) };
    }

    public void Excuse(NodeDisk lost) => _excused.Add(lost);

    /// <summary>Forgets the disks that are lost, or belong to a cluster that is.</summary>
    public void ForgetExcused()
    {
        _excused.ToList().ForEach(disk => _disks.Remove(disk));
        _excused.Clear();
    }

    public IReadOnlySet<ChunkId> ChunksOn(NodeMachine machine) => _disks.GetValueOrDefault(machine.Disk).Chunks ?? [];

    /// <summary>
    /// A disk stops counting when its member leaves the list, because the operator may then discard it.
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
        }
    }

    /// <param name="chunks">Acknowledged chunks.</param>
    /// <param name="when">For the verdict.</param>
    /// <param name="tolerated">The disks that the content can lose according to a status.</param>
    public void Judge(IEnumerable<ChunkId> chunks, string when, int tolerated = 0)
    {
        var counted = _disks.Where(each => _excused.Contains(each.Key) || (each.Value.Machine.Disk == each.Key
            && list()?.Members.Any(member => member.Name == each.Value.Machine.Settings.Name) != false)).ToList();
        foreach (var id in chunks)
        {
            if (counted.FindAll(disk => disk.Value.Chunks.Contains(id)) is var holders
                && holders.Count < Math.Max(CopiesMin, tolerated + 1))
            {
                var machines = string.Join(", ", holders.Select(static holder => holder.Value.Machine));
                world.Verdicts.Add(
                    holders.Count < CopiesMin ? "copies" : "status", $"{when}, {id} is only on [{machines}]");
            }
        }
    }

    private sealed class WatchedDisk(CopyJudge judge, IChunkDisk files, HashSet<ChunkId> stored) : IChunkDisk
    {
        public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => files.ReadAsync(id);

        public async Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
        {
            var status = await files.KeepAsync(id, content);
            judge.Written += status == ChunkStatus.Done && stored.Add(id) ? 1 : 0;
            return status;
        }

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
    }
}

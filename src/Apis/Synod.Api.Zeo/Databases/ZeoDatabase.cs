using Synod.Api.Zeo.Connections;
using Synod.Node.Limits;
using Synod.Node.Stores.Groups;
using Synod.Objects;
using Synod.Objects.RocksDb;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Databases;

/// <summary>A database that ZEO clients can use. Add its group to the node.</summary>
/// <param name="name">The name that clients give, usually <c>1</c>.</param>
/// <param name="time">The clock of this node; null for that of the system.</param>
internal sealed class ZeoDatabase(string name, TimeProvider? time = null)
{
    private const string GroupPrefix = "objects-";

    /// <summary>The name that clients give.</summary>
    public string Name => name;

    /// <summary>The name of its group, and of its directory below <c>groups</c>.</summary>
    public string GroupName => GroupPrefix + name;

    /// <summary>
    /// Whether a pack through this node removes objects that the root does not reach. It removes none while another
    /// database of the node has references to other databases. Set it to false if a database elsewhere has some.
    /// </summary>
    public bool RemovesUnreachable { get; init; } = true;

    /// <summary>
    /// Whether this node serves only clients that register for reading. They can still pack, as with ZEO's server.
    /// </summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// A client of this node loses its transaction if it does not finish within this time after its vote.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is not positive.</exception>
    public TimeSpan TransactionTimeout
    {
        get => Hub.Limits.VotedMax;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero);
            Hub.Limits = Hub.Limits with { VotedMax = value };
        }
    }

    /// <summary>A database uses this part of the memory for new objects, and as much for those that were read.</summary>
    private const int MemoryParts = 32;

    private const long MemoryBytesMin = 16L << 20;
    private const long MemoryBytesMax = 512L << 20;

    /// <summary>Fewer than for keys, because a decree can have a megabyte and a start reads all of them.</summary>
    private const int TailDecrees = 100;

    internal DatabaseHub Hub { get; } = new(time ?? TimeProvider.System);

    /// <summary>One pack at a time, because each scans the whole database.</summary>
    internal SemaphoreSlim Packs { get; } = new(1);

    /// <summary>The database whose <see cref="GroupName"/> this is; null if the group is no database.</summary>
    public static ZeoDatabase? OfGroup(string groupName) =>
        groupName?.StartsWith(GroupPrefix, StringComparison.Ordinal) == true
            ? new(groupName[GroupPrefix.Length..])
            : null;

    /// <summary>Returns the group that replicates the database.</summary>
    /// <param name="number">The number of the group, the same on every member.</param>
    /// <param name="isInMemory">Whether the database is only in memory, for tests.</param>
    public GroupOptions GroupOf(uint number, bool isInMemory = false) =>
        GroupOf(number, isInMemory ? null : new FileAllowance(RocksDbMap.OpenFilesDefault));

    private GroupOptions GroupOf(uint number, FileAllowance? files) => new()
    {
        Number = number,
        Name = GroupName,
        Files = files,
        Create = directory => Open(files is null ? new MemoryMap() : RocksDbMap.Open(directory, Math.Clamp(
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / MemoryParts, MemoryBytesMin, MemoryBytesMax),
                files.Granted)),
        Snapshots = new() { TailDecrees = TailDecrees },
        OutstandingBytesMax = CommandWindow.NodeBytesMax,
        CreateService = () => Hub,
    };

    private static ObjectDatabase Open(IOrderedMap map)
    {
        try
        {
            return new ObjectDatabase(map, CompressedRecord.Open);
        }
        catch
        {
            map.Dispose(); // Otherwise the directory stays locked, and cannot be repaired.
            throw;
        }
    }
}

using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>What ends the life of a node. The numbers are in snapshots.</summary>
internal enum NodeKind : byte
{
    Persistent = 0,
    Ephemeral = 1,
    Container = 2,
    Ttl = 3,
}

/// <summary>A node. It never changes, so a snapshot and the undo of a multi only keep references.</summary>
internal sealed record Znode
{
    /// <summary>The object, its arrays, and its entries in the <see cref="NodeTable"/> while that has room.</summary>
    private const int OverheadBytes = 256;

    /// <summary>The entry in the sorted set of the ephemeral or the expiring nodes.</summary>
    private const int SetEntryBytes = 64;

    public Znode(byte[] path, byte[]? data, byte[] acl) =>
        (Path, Data, Acl, ContentSum) = (path, data, acl, SumOf(path, data, acl));

    public byte[] Path { get; }

    public byte[]? Data { get; private init; }

    /// <summary>The list as it is on the wire.</summary>
    public byte[] Acl { get; private init; }

    public NodeKind Kind { get; init; }

    /// <summary>The session of an ephemeral node, or the milliseconds of a node with a TTL; otherwise 0.</summary>
    public long Owner { get; init; }

    public long Czxid { get; init; }

    public long Mzxid { get; init; }

    public long Pzxid { get; init; }

    public long Ctime { get; init; }

    public long Mtime { get; init; }

    public int Version { get; init; }

    public int AclVersion { get; init; }

    /// <summary>How many children were ever created. It is the next sequence number.</summary>
    public int Creations { get; init; }

    public int Children { get; init; }

    /// <summary>The memory that counts for the quota. It is the same on all members.</summary>
    public long Bytes => OverheadBytes + Path.Length + (Data?.Length ?? 0) + (Acls.IsOpen(Acl) ? 0 : Acl.Length)
        + (Kind == NodeKind.Persistent ? 0 : SetEntryBytes);

    /// <summary>The time after which a sweep deletes the node; null if it stays.</summary>
    public long? SweptAfter => Children > 0 ? null : Kind switch
    {
        NodeKind.Container when Creations != 0 => long.MinValue,
        NodeKind.Ttl => Mtime + Owner,
        _ => null,
    };

    public ulong Sum
    {
        get
        {
            var sum = (ulong)Kind;
            foreach (var number in (ReadOnlySpan<long>)
                [ContentSum, Owner, Czxid, Mzxid, Pzxid, Ctime, Mtime, Version, AclVersion, Creations, Children])
            {
                sum = SplitMix64.Mix(sum + (ulong)number);
            }
            return sum;
        }
    }

    private uint ContentSum { get; init; }

    public Znode WithData(byte[]? data, int version, long zxid, long time) => this with
    {
        Data = data,
        ContentSum = SumOf(Path, data, Acl),
        Version = version,
        Mzxid = zxid,
        Mtime = time,
    };

    public Znode WithAcl(byte[] acl, int version) =>
        this with { Acl = acl, ContentSum = SumOf(Path, Data, acl), AclVersion = version };

    public void WriteStat(ByteWriter into)
    {
        into.Long(Czxid);
        into.Long(Mzxid);
        into.Long(Ctime);
        into.Long(Mtime);
        into.Int(Version);
        into.Int(unchecked((2 * Creations) - Children)); // Creations and deletions together.
        into.Int(AclVersion);
        into.Long(Kind == NodeKind.Ephemeral ? Owner : 0);
        into.Int(Data?.Length ?? 0);
        into.Int(Children);
        into.Long(Pzxid);
    }

    private static uint SumOf(byte[] path, byte[]? data, byte[] acl) =>
        Crc32C.Of(data, Crc32C.Of(acl, Crc32C.Of(path, (uint)(data?.Length ?? -1))));
}

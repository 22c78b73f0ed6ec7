using Synod.Contracts.Memory;
using Synod.KeyValue.Values;
using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <summary>
/// One version of one key: the result of a put or a delete. It is also the event for watchers. It is immutable except
/// for <see cref="Previous"/>, which compaction clears, and for the place of its value.
/// <see cref="VersionTable.NumbersOf"/> reads its numbers.
/// </summary>
internal struct VersionRecord
{
    private const uint InFile = 1u << 31;

    /// <summary>The revision of the request that created this version.</summary>
    public long ModRevision;

    /// <summary>The key. All versions of the key and the index share this block.</summary>
    public SlabRef Key;

    /// <summary>The value, or its place in a file. Only <see cref="ValueTable"/> knows which.</summary>
    public SlabRef Value;

    /// <summary>The previous version, or 0.</summary>
    public uint Previous;

    private uint _extensionAndFlag;

    /// <summary>The number of revisions since the key was created. It is valid only without an extension.</summary>
    public uint Age;

    /// <summary>The number of puts since the key was created, up to the largest value; 0 in a deletion.</summary>
    public uint Puts;

    /// <summary>The number of its <see cref="VersionExtension"/>, or 0.</summary>
    public uint Extension
    {
        readonly get => _extensionAndFlag & ~InFile;
        init
        {
            Check.That(value < InFile);
            _extensionAndFlag = value;
        }
    }

    /// <summary>Whether <see cref="Value"/> is the place of the value in a file.</summary>
    public bool IsInFile
    {
        readonly get => _extensionAndFlag >= InFile;
        set => _extensionAndFlag = Extension | (value ? InFile : 0);
    }

    /// <summary>Whether this version is a deletion.</summary>
    public readonly bool IsDeleted => Puts == 0;
}

/// <summary>The rest of a version that has a lease, or a number that is too large for its record.</summary>
internal struct VersionExtension
{
    public long CreateRevision;
    public long Version;
    public long Lease;

    /// <summary>In the newest version of a key with a lease: its link in the lease's list. Otherwise 0.</summary>
    public uint Attachment;

    /// <summary>In a free extension: the next free one, or 0.</summary>
    public uint NextFree;
}

/// <summary>The numbers of a version, as clients see them.</summary>
/// <param name="ModRevision">The revision of the request that created this version.</param>
/// <param name="CreateRevision">The revision at which the key was created; 0 in a deletion.</param>
/// <param name="Version">The number of puts since the key was created; 0 in a deletion.</param>
/// <param name="Lease">The lease to which the key is attached, or 0.</param>
internal readonly record struct VersionNumbers(long ModRevision, long CreateRevision, long Version, long Lease)
{
    public static VersionNumbers OfDeletion(long revision) => new(revision, 0, 0, 0);
}

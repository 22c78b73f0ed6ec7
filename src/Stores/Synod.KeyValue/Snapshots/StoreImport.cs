using Synod.Contracts.Memory;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Snapshots;

/// <summary>
/// Builds a store from the records of another product. The leases come first, then the versions of keys in the order of
/// revisions. Only the newest version of each key is kept, because everything below the last revision counts as
/// compacted.
/// </summary>
internal sealed class StoreImport
{
    /// <summary>The most bytes of a key or a value in a store.</summary>
    public const int ValueBytesMax = SlabRef.LengthMax;

    /// <summary>
    /// Higher version numbers count as damage, because no key is put so often and further puts could overflow.
    /// </summary>
    private const long VersionMax = 1L << 62;

    private readonly KeySpace _space = new();

    /// <summary>Starts an import.</summary>
    /// <param name="revision">The last revision; at least 1.</param>
    public StoreImport(long revision)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(revision, 1);
        _space.InstallHead(revision, revision > 1 ? revision : -1, 0, 0);
    }

    /// <summary>Whether the store gets empty values, because only its keys and numbers are needed.</summary>
    internal bool DropsValues { get; init; }

    /// <summary>Lets long values move to files. Call it before the first record.</summary>
    internal void Use(ValueFiles files, ValueOptions options) => _space.Values.Use(files, options);

    /// <summary>Adds a lease with its full time to live.</summary>
    /// <param name="id">The id of the lease.</param>
    /// <param name="ttlSeconds">The time to live in seconds.</param>
    /// <returns>False if the lease is invalid, or if there are too many.</returns>
    public bool AddLease(long id, long ttlSeconds)
    {
        var ttl = Math.Max(ttlSeconds, LeaseLimits.TtlSecondsMin);
        if (id == 0 || ttl > LeaseLimits.TtlSecondsMax || _space.Leases.Find(id) != 0
            || _space.Leases.Count >= LeaseLimits.LeasesMax)
        {
            return false;
        }
        _space.Leases.Add(id, ttl, Slot.Zero);
        _space.AddLeaseEffect(CommandKind.LeaseGrant, id, (ulong)ttl);
        return true;
    }

    /// <summary>Adds a put. A lease that does not exist counts as none.</summary>
    /// <returns>False if the record is invalid.</returns>
    public bool Put(
        long modRevision,
        long createRevision,
        long version,
        long lease,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value)
    {
        if (key.IsEmpty || key.Length > ValueBytesMax || value.Length > ValueBytesMax
            || createRevision < 1 || createRevision > modRevision
            || version is < 1 or > VersionMax
            || modRevision > _space.Revision)
        {
            return false;
        }
        var record = new VersionNumbers
        {
            ModRevision = modRevision,
            CreateRevision = createRevision,
            Version = version,
            Lease = _space.Leases.Find(lease) == 0 ? 0 : lease,
        };
        _space.Values.Write();
        return _space.ImportPut(in record, key, DropsValues ? default : value);
    }

    /// <summary>Adds a deletion.</summary>
    /// <returns>False if the record is invalid.</returns>
    public bool Delete(long modRevision, ReadOnlySpan<byte> key) =>
        modRevision <= _space.Revision && _space.ImportDelete(modRevision, key);

    /// <summary>Changes users or roles.</summary>
    public StoreError Change(AccessChange change) => _space.ChangeAccess(change);

    /// <summary>Returns the store. All records must have been added.</summary>
    public OrderedStore Finish()
    {
        var isWhole = _space.EndInstall();
        Check.That(isWhole);
        return new OrderedStore(_space);
    }
}

using System.Buffers.Binary;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Snapshots;
using Synod.KeyValue.Values;
using Synod.Paxos;
using Synod.Storage.Bolt;
using Synod.Storage.Values;

namespace Synod.KeyValue.Archives;

/// <summary>
/// Reads keys, leases, users and revisions from a database file of etcd. It omits the history, as after a compaction.
/// </summary>
internal sealed class EtcdSnapshotReader
{
    /// <summary>Indexes from this one on count as damage, because no log reaches them.</summary>
    private const ulong IndexMax = 1UL << 62;

    private static readonly string LeaseRefused =
        $"a lease is invalid, or there are more than {LeaseLimits.LeasesMax} leases";

    private readonly BoltFile _file;
    private readonly BoltBucket _keys;
    private long _compacted;
    private ulong _index = 1;

    /// <summary>Reads a file.</summary>
    /// <param name="file">The file.</param>
    /// <exception cref="BoltDamageException">The file is damaged, or it is not from etcd.</exception>
    public EtcdSnapshotReader(BoltFile file)
        : this(file, keepsValues: true)
    {
    }

    /// <summary>Reads a file, which may be larger than the memory.</summary>
    /// <param name="file">The file.</param>
    /// <param name="keepsValues">If false, a restore of <see cref="State"/> reads the file again.</param>
    /// <exception cref="BoltDamageException">The file is damaged, or it is not from etcd.</exception>
    public EtcdSnapshotReader(BoltFile file, bool keepsValues)
    {
        ArgumentNullException.ThrowIfNull(file);
        _file = file;
        _keys = Find(EtcdSchema.Key) ?? throw NotOfEtcd();
        file.Visit(Find(EtcdSchema.Meta) ?? throw NotOfEtcd(), TakeMeta);
        var store = ReadStore(!keepsValues, null);
        State = new RestorableState(new Slot(_index), store, keepsValues ? null : values => ReadStore(false, values));
    }

    /// <summary>The state.</summary>
    public RestorableState State { get; }

    /// <summary>
    /// The checksum that <c>etcdctl snapshot status</c> shows. It covers the names, keys and values of all buckets.
    /// </summary>
    /// <exception cref="BoltDamageException">A bucket is damaged.</exception>
    public uint Checksum()
    {
        var sum = 0u;
        foreach (var bucket in _file.Buckets)
        {
            sum = Crc32C.Of(System.Text.Encoding.Latin1.GetBytes(bucket.Name), sum);
            _file.Visit(bucket, (key, value) => sum = Crc32C.Of(value, Crc32C.Of(key, sum)));
        }
        return sum;
    }

    private OrderedStore ReadStore(bool dropsValues, (ValueFiles Files, ValueOptions Options)? values)
    {
        var last = _file.LastKey(_keys);
        var revision = last.Length == 0 ? 1 : Read(last).Main;
        var import = new StoreImport(Math.Max(1, Math.Max(revision, _compacted))) { DropsValues = dropsValues };
        if (values is var (files, options))
        {
            import.Use(files, options);
        }

        if (Find(EtcdSchema.Lease) is { } leases)
        {
            _file.Visit(leases, (_, value) => Require(
                EtcdMessages.TryReadLease(value, out var id, out var ttl) && import.AddLease(id, ttl), LeaseRefused));
        }
        _file.Visit(_keys, (key, value) => Take(import, Read(key), value));
        EtcdAccessBuckets.Read(_file, import);
        return import.Finish();
    }

    private static void Take(StoreImport import, EtcdRevision at, ReadOnlySpan<byte> value)
    {
        if (!EtcdMessages.TryRead(value, out var pair))
        {
            throw new BoltDamageException($"the key at revision {at.Main} cannot be read");
        }
        if (pair.Key.IsEmpty)
        {
            return; // A restore that raised the revision leaves such an entry. It has a revision but no key.
        }
        if (Math.Max(pair.Key.Length, pair.Value.Length) > StoreImport.ValueBytesMax)
        {
            throw new BoltDamageException(
                $"the value at revision {at.Main} has {pair.Value.Length} bytes, but Synod stores at most "
                + $"{StoreImport.ValueBytesMax}");
        }
        var isTaken = at.IsDelete
            ? import.Delete(at.Main, pair.Key)
            : at.Main == pair.ModRevision
                && import.Put(at.Main, pair.CreateRevision, pair.Version, pair.Lease, pair.Key, pair.Value);
        if (!isTaken)
        {
            throw new BoltDamageException($"the key at revision {at.Main} contradicts earlier revisions");
        }
    }

    private void TakeMeta(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.SequenceEqual(EtcdSchema.FinishedCompaction) || key.SequenceEqual(EtcdSchema.ScheduledCompaction))
        {
            _compacted = Math.Max(_compacted, Read(value).Main);
        }
        else if (key.SequenceEqual(EtcdSchema.ConsistentIndex))
        {
            Require(value.Length == sizeof(ulong), "its consistent index is invalid");
            _index = Math.Max(1, BinaryPrimitives.ReadUInt64BigEndian(value));
            Require(_index < IndexMax, "its consistent index is invalid");
        }
    }

    private BoltBucket? Find(string name) => _file.Buckets.FirstOrDefault(bucket => bucket.Name == name);

    private static BoltDamageException NotOfEtcd() =>
        new("it is a bbolt file, but not from etcd: the bucket \"key\" or \"meta\" is missing");

    private static EtcdRevision Read(ReadOnlySpan<byte> key) =>
        EtcdRevision.Read(key) ?? throw new BoltDamageException("it contains an invalid revision");

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new BoltDamageException(otherwise);
        }
    }
}

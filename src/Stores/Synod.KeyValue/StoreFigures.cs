namespace Synod.KeyValue;

/// <summary>The counters of the store for metrics. They can be read from any thread and are approximate.</summary>
internal sealed class StoreFigures
{
    private long _revision;
    private long _keys;
    private long _leases;
    private long _leasesExpired;
    private long _puts;
    private long _deletes;
    private long _bytesAllocated;
    private long _bytesUsed;
    private long _memoryUsed;
    private long _filesUsed;
    private volatile bool _canMeetDamage;

    /// <summary>The current revision.</summary>
    public long Revision => Volatile.Read(ref _revision);

    /// <summary>The number of keys.</summary>
    public long Keys => Volatile.Read(ref _keys);

    /// <summary>The number of leases.</summary>
    public long Leases => Volatile.Read(ref _leases);

    /// <summary>The number of leases that have expired since the node started.</summary>
    public long LeasesExpired => Volatile.Read(ref _leasesExpired);

    /// <summary>The number of puts since the node started, including those within transactions.</summary>
    public long Puts => Volatile.Read(ref _puts);

    /// <summary>The number of deletions since the node started, including those within transactions.</summary>
    public long Deletes => Volatile.Read(ref _deletes);

    /// <summary>The bytes of the store in memory and in files of values.</summary>
    public long BytesAllocated => Volatile.Read(ref _bytesAllocated);

    /// <summary>The part of <see cref="BytesAllocated"/> that is in use.</summary>
    public long BytesUsed => Volatile.Read(ref _bytesUsed);

    /// <summary>The parts of <see cref="BytesUsed"/>.</summary>
    internal StoreSize Used =>
        new(0, Volatile.Read(ref _memoryUsed), 0) { UsedFileBytes = Volatile.Read(ref _filesUsed) };

    /// <summary>Whether a value is in a file, or is lost.</summary>
    internal bool CanMeetDamage => _canMeetDamage;

    /// <summary>Updates the counters. The apply actor calls it.</summary>
    internal void Show(OrderedStore store)
    {
        Volatile.Write(ref _revision, store.CurrentRevision);
        Volatile.Write(ref _keys, store.KeyCount);
        Volatile.Write(ref _leases, store.LeaseCount);
        Volatile.Write(ref _leasesExpired, store.LeasesExpired);
        Volatile.Write(ref _puts, store.Puts);
        Volatile.Write(ref _deletes, store.Deletes);
        var size = store.Size;
        Volatile.Write(ref _bytesAllocated, size.TotalBytes);
        Volatile.Write(ref _bytesUsed, size.TotalUsedBytes);
        Volatile.Write(ref _memoryUsed, size.UsedBytes);
        Volatile.Write(ref _filesUsed, size.UsedFileBytes);
        ShowFiles(store);
    }

    /// <summary>Values move to files between commands too.</summary>
    internal void ShowFiles(OrderedStore store) => _canMeetDamage = store.HasFiledValues || store.MissingValues > 0;
}

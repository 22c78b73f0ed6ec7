using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;
using Synod.Storage.Values;

namespace Synod.KeyValue.Apply;

/// <summary>
/// Executes single operations on the key space. The caller validates each operation first, so an operation never fails
/// halfway.
/// </summary>
internal sealed class OperationRunner(KeySpace space, RangeReader ranges, OutcomeMeter meter)
{
    /// <summary>The work to copy a key into an outcome.</summary>
    public const int CopySteps = 40;

    private readonly VersionList _deleted = new();

    /// <summary>Whether the outcome of the next command may contain a <see cref="DeferredRange"/>.</summary>
    public bool DefersRanges { get; set; }

    public SliceSizes Slices { get; set; } = new();

    /// <summary>The number of executed puts, including those within transactions.</summary>
    public long Puts { get; private set; }

    /// <summary>The number of executed deletions, including those within transactions.</summary>
    public long Deletes { get; private set; }

    /// <summary>Checks a put against the current contents of the store.</summary>
    /// <param name="put">The put.</param>
    /// <param name="inTxn">
    /// Whether the put is part of a transaction. If both the key and the lease are missing, a transaction reports the
    /// key, and a single put reports the lease.
    /// </param>
    public StoreError Validate(in PutOperation put, bool inTxn)
    {
        space.AttachesKeys |= put.Lease != 0;
        var lease = put.Lease != 0 && space.Leases.Find(put.Lease) == 0
            ? StoreError.LeaseNotFound
            : StoreError.None;
        var key = (put.KeepValue || put.KeepLease) && space.FindNow(put.Key) == 0
            ? StoreError.KeyNotFound
            : StoreError.None;
        if (put.KeepValue && space.FindNow(put.Key) is var present and not 0 && space.Versions[present].IsInFile)
        {
            space.Values.MoveToMemory(present); // Otherwise damage could interrupt a transaction halfway.
        }
        var first = inTxn ? key : lease;
        return first != StoreError.None ? first : inTxn ? lease : key;
    }

    /// <summary>Checks a range read within a transaction.</summary>
    public StoreError Validate(in RangeQuery query, ReadPoint? began)
    {
        var (now, compacted) = began ?? new(space.Revision, space.CompactedRevision);

        // Within a transaction only 0 means the current revision; a negative revision does not.
        if (query.Revision != 0 && query.Revision < compacted)
        {
            return StoreError.Compacted;
        }
        return query.Revision > now ? StoreError.FutureRevision : StoreError.None;
    }

    public StoreOutcome? Put(in PutOperation put, bool wantOutcome)
    {
        Puts++;
        var value = put.Value;
        var lease = put.Lease;
        if (put.KeepValue || put.KeepLease)
        {
            var present = space.FindNow(put.Key);
            if (present != 0)
            {
                ref var record = ref space.Versions[present];
                // Storing the same bytes again does not move the old block, so the span stays valid.
                value = put.KeepValue ? space.Values.Of(in record) : value;
                lease = put.KeepLease ? space.Versions.LeaseOf(present) : lease;
            }
        }
        var before = space.Put(put.Key, value, lease);
        if (!wantOutcome)
        {
            return null;
        }
        if (!put.WantPrevious || before == 0)
        {
            return new PutOutcome(space.VisibleRevision, null);
        }
        meter.Name(before);
        var previous = meter.TryTake(SizeOf(before)) ? Copy(before) : null;
        return new PutOutcome(space.VisibleRevision, previous) { Named = meter.TakeVersions() };
    }

    public StoreOutcome? Delete(in DeleteOperation delete, bool wantOutcome)
    {
        var interval = new KeyInterval(delete.Key, delete.RangeEnd);
        var wantPrevious = wantOutcome && delete.WantPrevious;
        _deleted.Clear();
        Deletes++;
        var count = space.Delete(interval, wantPrevious ? _deleted : null);
        if (!wantOutcome)
        {
            return null;
        }
        IReadOnlyList<StoredKeyValue> previous = [];
        if (wantPrevious)
        {
            previous = CopyDeleted();
            _deleted.Clear();
        }
        return new DeleteOutcome(space.VisibleRevision, count, previous) { Named = meter.TakeVersions() };
    }

    /// <param name="query">What to read.</param>
    /// <param name="wantOutcome">Whether to read at all.</param>
    /// <param name="isBeforeWrites">Whether the transaction has further puts or deletions.</param>
    /// <param name="began">When a transaction that only reads began; null for now.</param>
    public StoreOutcome? Range(in RangeQuery query, bool wantOutcome, bool isBeforeWrites, ReadPoint? began)
    {
        if (!wantOutcome || meter is { IsExceeded: true, HasNamedAll: false })
        {
            return null;
        }
        // No revision shows the state between two writes of one transaction.
        var mayDefer = DefersRanges && !new KeyInterval(query.Key, query.RangeEnd).IsPoint
            && (!isBeforeWrites || !space.HasChanged || query.Revision > 0);
        var work = meter.WorkAt(space.Versions.Steps);
        if (!mayDefer && work > StoreWork.StepsMax)
        {
            meter.RefuseWork();
            return null;
        }
        var found = new KeyValueList(meter);
        var now = began?.Revision ?? space.VisibleRevision;
        RangeResult result;
        RangeScan? rest;
        try
        {
            // Later commands wait. One pass is allowed, but a sort reads each value many times.
            var end = query.SortTarget == SortTarget.Value ? space.Versions.Steps + StoreWork.StepsMax : long.MaxValue;
            result = ranges.Read(in query, ref found, Math.Max(0, Slices.StepsMin - work), out rest, began);
            if (rest is not null && mayDefer)
            {
                meter.TakeVersions();
                rest = new RangeScan(space);
                rest.Begin(in query, query.Revision > 0 ? query.Revision : now);
                return new DeferredRange(now, in query, rest);
            }
            while (rest is not null && space.Versions.Steps < end)
            {
                space.Spend(CopySteps * Slices.StepsMin);
                (result, rest) = rest.TryFinish(in query, ref found, Slices.StepsMin)
                    ? (rest.Result, null) : (result, rest);
            }
        }
        catch (DamagedValueException damage)
        {
            meter.Refuse(damage);
            return null;
        }
        if (rest is not null)
        {
            meter.RefuseWork();
            return null;
        }
        return result.Error != StoreError.None
            ? new ErrorOutcome(now, result.Error)
            : new RangeOutcome(now, found.All, result.Count, result.More)
            {
                Named = meter.TakeVersions(query.KeysOnly),
            };
    }

    private List<StoredKeyValue> CopyDeleted()
    {
        long bytes = 0;
        for (var index = 0; index < _deleted.Count; index++)
        {
            bytes += SizeOf(_deleted.All[index]);
            meter.Name(_deleted.All[index]);
        }
        if (!meter.TryTake(bytes))
        {
            return [];
        }
        var copies = new List<StoredKeyValue>(_deleted.Count);
        foreach (var version in _deleted.All)
        {
            space.Spend(CopySteps);
            if (Copy(version) is not { } copy)
            {
                return [];
            }
            copies.Add(copy);
        }
        return copies;
    }

    private long SizeOf(uint version) =>
        OutcomeMeter.SizeOf(space.Versions[version].Key.Length, space.Values.LengthOf(in space.Versions[version]));

    private StoredKeyValue? Copy(uint version)
    {
        try
        {
            return new(new KeyValueView(space, in space.Versions[version]));
        }
        catch (OutOfMemoryException)
        {
            meter.Refuse();
            return null;
        }
        catch (DamagedValueException damage)
        {
            meter.Refuse(damage);
            return null;
        }
    }
}

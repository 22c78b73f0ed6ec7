using Google.Protobuf;
using Synod.Client.Coordination;
using Synod.Client.Keys;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Client;

/// <summary>Changes that are made together or not at all, and their conditions.</summary>
public sealed class KeyTransaction
{
    private readonly TxnRequest _request = new();
    private readonly List<KeyCondition> _conditions = [];
    private readonly List<KeyRange> _ranges = [];

    /// <summary>The conditions, in the order in which a failed request reads their keys.</summary>
    internal IReadOnlyList<KeyCondition> Conditions => _conditions;

    /// <summary>The deletions that must leave locks alone. <see cref="ToRequest"/> lacks them.</summary>
    internal IReadOnlyList<KeyRange> RangesWithoutLocks => _ranges;

    /// <summary>The keys must have this revision; 0 means that the key must not exist.</summary>
    /// <param name="key">The key.</param>
    /// <param name="revision">The <see cref="KeyEntry.Revision"/>.</param>
    public KeyTransaction IfRevision(string key, long revision) => If(
        new KeyCondition(key, entry => (entry?.Revision ?? 0) == revision),
        new Compare { Target = Compare.Types.CompareTarget.Mod, ModRevision = revision });

    /// <summary>The key must exist.</summary>
    public KeyTransaction IfExists(string key) => If(
        new KeyCondition(key, static entry => entry is not null),
        new Compare
        {
            Target = Compare.Types.CompareTarget.Create,
            Result = Compare.Types.CompareResult.Greater,
            CreateRevision = 0,
        });

    /// <summary>The key must not exist.</summary>
    public KeyTransaction IfMissing(string key) => IfRevision(key, 0);

    /// <summary>The key must exist and have this value.</summary>
    public KeyTransaction IfValue(string key, StoredValue value)
    {
        var expected = ByteString.CopyFrom(value.Bytes.Span);
        return If(
            new KeyCondition(key, entry => entry is not null && entry.Value.Bytes.Span.SequenceEqual(expected.Span)),
            new Compare { Target = Compare.Types.CompareTarget.Value, Value = expected });
    }

    /// <summary>
    /// This process must still have a lock or a leadership; otherwise the commit throws a
    /// <see cref="LockLostException"/>. The servers check it, so a holder that was suspended cannot overwrite the
    /// changes of the next one.
    /// </summary>
    /// <exception cref="ArgumentException">The lock does not come from a <see cref="SynodClient"/>.</exception>
    public KeyTransaction IfHeld(IHeldLock held) => held is Ownership ownership
        ? ownership.Place.Require(this)
        : throw new ArgumentException("The lock does not come from a SynodClient.", nameof(held));

    /// <summary>Writes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="lease">A lease that deletes the key when it ends.</param>
    /// <exception cref="ArgumentException">The key ends with the id of its lease, as that of a lock does.</exception>
    public KeyTransaction Put(string key, StoredValue value, ILease? lease = null) =>
        Put(LockKeys.RequireData(PutOf(key, value, lease?.Id ?? 0)));

    /// <summary>Deletes all keys of a range.</summary>
    public KeyTransaction Delete(KeyRange range)
    {
        if (range.SkipsLocks)
        {
            _ranges.Add(range);
            return this;
        }
        _request.Success.Add(new RequestOp
        {
            RequestDeleteRange = new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd },
        });
        return this;
    }

    /// <summary>
    /// Lets a transaction of at most 16 KiB use the reserve of a full store, as locks do. Use it only for the few
    /// records without which the application cannot start or clean up, because all clients share the 4 MiB.
    /// </summary>
    /// <param name="key">One of the keys of the transaction. The user must be allowed to read it.</param>
    public KeyTransaction UseReserve(string key)
    {
        _request.Compare.Add(ReserveMarkOf(key));
        return this;
    }

    /// <summary>The request. If a condition is not met, it reads the keys that have conditions.</summary>
    internal TxnRequest ToRequest() => _request;

    internal static Compare ReserveMarkOf(string key) => new()
    {
        Key = ByteString.CopyFromUtf8(key),
        Target = Compare.Types.CompareTarget.Version,
        Result = Compare.Types.CompareResult.NotEqual,
        Version = ReserveMark.Version,
    };

    internal static PutRequest PutOf(string key, StoredValue value, long lease) => new()
    {
        Key = ByteString.CopyFromUtf8(key),
        Value = ByteString.CopyFrom(value.Bytes.Span),
        Lease = lease,
    };

    internal KeyTransaction Put(PutRequest put)
    {
        _request.Success.Add(new RequestOp { RequestPut = put });
        return this;
    }

    internal KeyTransaction If(KeyCondition condition, params ReadOnlySpan<Compare> comparisons)
    {
        var key = ByteString.CopyFromUtf8(condition.Key);
        foreach (var comparison in comparisons)
        {
            comparison.Key = key;
            _request.Compare.Add(comparison);
        }
        _request.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = key } });
        _conditions.Add(condition);
        return this;
    }
}

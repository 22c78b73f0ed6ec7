using Google.Protobuf;
using Synod.Client.Coordination;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Client;

/// <summary>Changes that are made together or not at all, and their conditions.</summary>
public sealed class KeyTransaction
{
    private readonly TxnRequest _request = new();

    /// <summary>The keys must have this revision; 0 means that the key must not exist.</summary>
    /// <param name="key">The key.</param>
    /// <param name="revision">The <see cref="KeyEntry.Revision"/>.</param>
    public KeyTransaction IfRevision(string key, long revision) => If(key, new Compare
    {
        Target = Compare.Types.CompareTarget.Mod,
        ModRevision = revision,
    });

    /// <summary>The key must exist.</summary>
    public KeyTransaction IfExists(string key) => If(key, new Compare
    {
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Greater,
        CreateRevision = 0,
    });

    /// <summary>The key must not exist.</summary>
    public KeyTransaction IfMissing(string key) => IfRevision(key, 0);

    /// <summary>The key must exist and have this value.</summary>
    public KeyTransaction IfValue(string key, StoredValue value) => If(key, new Compare
    {
        Target = Compare.Types.CompareTarget.Value,
        Value = ByteString.CopyFrom(value.Bytes.Span),
    });

    /// <summary>
    /// This process must still have a lock or a leadership. The servers check it, so a holder that was suspended cannot
    /// overwrite the changes of the next one.
    /// </summary>
    /// <exception cref="ArgumentException">The lock does not come from a <see cref="SynodClient"/>.</exception>
    public KeyTransaction IfHeld(IHeldLock held) => held is Ownership ownership
        ? ownership.Place.Require(this)
        : throw new ArgumentException("The lock does not come from a SynodClient.", nameof(held));

    /// <summary>Writes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="lease">A lease that deletes the key when it ends.</param>
    public KeyTransaction Put(string key, StoredValue value, ILease? lease = null)
    {
        _request.Success.Add(new RequestOp { RequestPut = PutOf(key, value, lease?.Id ?? 0) });
        return this;
    }

    /// <summary>Deletes all keys of a range.</summary>
    public KeyTransaction Delete(KeyRange range)
    {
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

    internal KeyTransaction If(string key, Compare condition)
    {
        condition.Key = ByteString.CopyFromUtf8(key);
        _request.Compare.Add(condition);
        _request.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = condition.Key } });
        return this;
    }
}

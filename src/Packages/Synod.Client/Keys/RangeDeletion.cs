using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>
/// Deletes a range around its locks, in one transaction of any server. The servers know no such deletion, so it deletes
/// the parts between the known locks. Guards let the transaction fail if a part may have an unknown lock. The caller
/// then adds the keys that have changed, and tries again. The first attempt expects no key with a lease.
/// </summary>
internal sealed class RangeDeletion(KeyRange range)
{
    /// <summary>Servers allow 128 operations by default, summed over the levels of nested transactions.</summary>
    private const int OperationsPerLevel = 32;

    private static readonly Comparer<ByteString> Order =
        Comparer<ByteString>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>The ends of the intervals that stay, by their beginnings.</summary>
    private readonly SortedDictionary<ByteString, ByteString> _spared = new(Order);

    private readonly List<ByteString> _leasedData = [];
    private long _knownRevision;

    /// <summary>Selects the keys that have changed since the last <see cref="Learn"/>.</summary>
    public RangeRequest UnknownKeys() =>
        new() { Key = range.Key, RangeEnd = range.RangeEnd, MinModRevision = _knownRevision + 1 };

    /// <summary>Spares later places of the same client too. Otherwise a busy lock would spoil every attempt.</summary>
    public void Learn(LeasedKeys found)
    {
        foreach (var (from, to) in found.Locks.Select(LockKeys.PlacesLike))
        {
            _spared[from] = to;
        }
        _leasedData.AddRange(found.Data);
        _knownRevision = found.Revision;
    }

    public void AddTo(TxnRequest request)
    {
        var parts = Parts();
        if (parts.Count > OperationsPerLevel)
        {
            request.Compare.Add(HasNoNewKey(range.Key, range.RangeEnd));
        }
        else
        {
            request.Compare.AddRange(parts.Select(GuardOf));
        }
        var operations = parts.ConvertAll(static part => new RequestOp { RequestDeleteRange = part });
        while (operations.Count > OperationsPerLevel)
        {
            operations = [.. operations.Chunk(OperationsPerLevel).Select(Nest)];
        }
        request.Success.AddRange(operations);

        static RequestOp Nest(RequestOp[] some) => new() { RequestTxn = new TxnRequest { Success = { some } } };
    }

    private static bool IsBefore(ByteString key, ByteString end) => end.Span is [0] || Order.Compare(key, end) < 0;

    private List<DeleteRangeRequest> Parts()
    {
        List<DeleteRangeRequest> parts = [];
        var next = range.Key;
        foreach (var (from, to) in _spared)
        {
            if (Order.Compare(next, from) < 0)
            {
                parts.Add(new DeleteRangeRequest { Key = next, RangeEnd = from });
            }
            next = Order.Compare(next, to) < 0 ? to : next;
        }
        if (_spared.Count == 0 || IsBefore(next, range.RangeEnd))
        {
            parts.Add(new DeleteRangeRequest { Key = next, RangeEnd = range.RangeEnd });
        }
        return parts;
    }

    /// <summary>The guard on leases is better where it can hold, because new data without a lease passes it.</summary>
    private Compare GuardOf(DeleteRangeRequest part) =>
        _leasedData.Exists(key => Order.Compare(key, part.Key) >= 0 && IsBefore(key, part.RangeEnd))
            ? HasNoNewKey(part.Key, part.RangeEnd)
            : new() { Key = part.Key, RangeEnd = part.RangeEnd, Target = Compare.Types.CompareTarget.Lease, Lease = 0 };

    private Compare HasNoNewKey(ByteString from, ByteString to) => new()
    {
        Key = from,
        RangeEnd = to,
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Less,
        CreateRevision = _knownRevision + 1,
    };
}

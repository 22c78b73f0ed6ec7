using System.Buffers.Binary;
using Google.Protobuf;
using Synod.Protocol.Etcd;
using Synod.Simulation.Clients;
using Synod.Simulation.Judges;
using static Synod.Protocol.Etcd.Compare.Types;
using static Synod.Protocol.Etcd.RangeRequest.Types;
using Stored = Synod.Protocol.Etcd.KeyValue;

namespace Synod.Simulator.Slices;

/// <summary>A second implementation of ranges and transactions, on the chosen events and without slices.</summary>
internal sealed class RangeModel
{
    private static readonly Comparer<ByteString> s_order =
        Comparer<ByteString>.Create(static (x, y) => x.Span.SequenceCompareTo(y.Span));

    /// <summary>The versions of each key. A deletion has the version 0.</summary>
    private readonly SortedDictionary<ulong, List<Stored>> _keys = [];

    public RangeModel(IEnumerable<ChosenEvent> events)
    {
        foreach (var e in events)
        {
            var versions = _keys.GetValueOrDefault(e.Key) ?? (_keys[e.Key] = []);
            var key = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(key, e.Key);
            versions.Add(e.IsDelete ? new() { ModRevision = e.Revision } : Next(
                versions.LastOrDefault(), ByteString.CopyFrom(key.AsSpan().TrimEnd((byte)0)),
                ByteString.CopyFrom(ClientWrite.BytesOf(e.Number)), e.Revision, e.Lease));
        }
    }

    public List<Stored> At(long revision) =>
    [
        .. _keys.Values.Select(versions => versions.FindLast(version => version.ModRevision <= revision))
            .OfType<Stored>().Where(static version => version.Version > 0),
    ];

    public RangeResponse Run(RangeRequest range, List<Stored> now, long revision)
    {
        var all = In(range.Revision > 0 ? At(range.Revision) : now, range.Key, range.RangeEnd);
        var passed = all.Where(each => !range.CountOnly && each.ModRevision >= range.MinModRevision);
        var sign = range.SortOrder == SortOrder.Descend ? -1 : 1;
        List<Stored> sorted = [.. passed.Order(Comparer<Stored>.Create((x, y) => sign * range.SortTarget switch
        {
            SortTarget.Key => s_order.Compare(x.Key, y.Key),
            SortTarget.Version => x.Version.CompareTo(y.Version),
            SortTarget.Create => x.CreateRevision.CompareTo(y.CreateRevision),
            SortTarget.Mod => x.ModRevision.CompareTo(y.ModRevision),
            _ => s_order.Compare(x.Value, y.Value),
        }))];
        var shown = range.Limit > 0 ? sorted.Take((int)range.Limit) : sorted;
        return new()
        {
            Header = new() { Revision = revision },
            Count = all.Count,
            More = range.Limit > 0 && sorted.Count > range.Limit,
            Kvs = { shown.Select(each => range.KeysOnly ? new Stored(each) { Value = ByteString.Empty } : each) },
        };
    }

    /// <summary>Runs a transaction on the keys of a revision, and returns the keys after it too.</summary>
    public (TxnResponse Response, List<Stored> After) Run(TxnRequest request, long before)
    {
        var (old, now, revision) = (At(before), At(before), before);
        return (Txn(request), now);

        TxnResponse Txn(TxnRequest txn)
        {
            var holds = txn.Compare.All(each => Holds(each, In(old, each.Key, each.RangeEnd)));
            var responses = (holds ? txn.Success : txn.Failure).Select(Operation).ToList();
            return new() { Header = new(), Succeeded = holds, Responses = { responses } };
        }

        ResponseOp Operation(RequestOp operation) => operation switch
        {
            { RequestRange: { } range } => new() { ResponseRange = Run(range, now, revision) },
            { RequestPut: { } put } => new() { ResponsePut = Put(put) },
            { RequestDeleteRange: { } delete } => new() { ResponseDeleteRange = Delete(delete) },
            _ => new() { ResponseTxn = Txn(operation.RequestTxn) },
        };

        PutResponse Put(PutRequest put)
        {
            var previous = now.Find(each => each.Key == put.Key);
            now.RemoveAll(each => each.Key == put.Key);
            now.Add(Next(previous, put.Key, put.Value, revision = before + 1, put.Lease));
            now.Sort(static (x, y) => s_order.Compare(x.Key, y.Key));
            return new() { Header = new() { Revision = revision }, PrevKv = put.PrevKv ? previous : null };
        }

        DeleteRangeResponse Delete(DeleteRangeRequest delete)
        {
            var gone = In(now, delete.Key, delete.RangeEnd);
            revision = now.RemoveAll(gone.Contains) > 0 ? before + 1 : revision;
            return new()
            {
                Header = new() { Revision = revision },
                Deleted = gone.Count,
                PrevKvs = { delete.PrevKv ? gone : [] },
            };
        }
    }

    private static Stored Next(Stored? previous, ByteString key, ByteString value, long revision, long lease) => new()
    {
        Key = key,
        Value = value,
        Lease = lease,
        ModRevision = revision,
        CreateRevision = previous is { Version: > 0 } ? previous.CreateRevision : revision,
        Version = (previous?.Version ?? 0) + 1,
    };

    private static List<Stored> In(List<Stored> keys, ByteString first, ByteString end) => keys.FindAll(each =>
        end.IsEmpty ? each.Key == first
            : s_order.Compare(each.Key, first) >= 0 && (end.Span is [0] || s_order.Compare(each.Key, end) < 0));

    private static bool Holds(Compare compare, List<Stored> keys) =>
        (keys.Count > 0 || compare.Target != CompareTarget.Value) && keys.DefaultIfEmpty(new()).All(each =>
        {
            var order = compare.Target switch
            {
                CompareTarget.Version => each.Version.CompareTo(compare.Version),
                CompareTarget.Create => each.CreateRevision.CompareTo(compare.CreateRevision),
                CompareTarget.Mod => each.ModRevision.CompareTo(compare.ModRevision),
                _ => s_order.Compare(each.Value, compare.Value),
            };
            return compare.Result switch
            {
                CompareResult.Equal => order == 0,
                CompareResult.NotEqual => order != 0,
                CompareResult.Greater => order > 0,
                _ => order < 0,
            };
        });
}

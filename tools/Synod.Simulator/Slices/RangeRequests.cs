using Google.Protobuf;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;
using Synod.Simulation.Clients;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using static Synod.Protocol.Etcd.Compare.Types;
using static Synod.Protocol.Etcd.RangeRequest.Types;

namespace Synod.Simulator.Slices;

internal enum CallKind
{
    Range,
    SortedRange,

    /// <summary>A transaction that compares many keys, and reads one.</summary>
    Comparisons,
    ReadTxn,
    WriteTxn,
    LeaseKeys,
    Leases,
}

/// <summary>Draws requests. They write keys of their own, and also read those of all other clients.</summary>
internal sealed class RangeRequests(World world, Chance chance, int keys)
{
    /// <summary>With so few values, sorted ranges have equal ones.</summary>
    private const int Values = 30;

    private const int LeasedKeys = 16;

    private long Now => world.Judges.ReferenceHistory.Revision;

    public static ByteString KeyOf(int key) => ByteString.CopyFromUtf8($"m{key:d3}");

    public static ByteString ValueOf(long number) => ByteString.CopyFrom(ClientWrite.BytesOf((ulong)number));

    /// <summary>All ranges of a request, in all branches.</summary>
    public static IEnumerable<RangeRequest> RangesOf(IMessage? request) => request switch
    {
        RangeRequest range => [range],
        TxnRequest txn => txn.Success.Concat(txn.Failure)
            .SelectMany(static each => RangesOf((IMessage)each.RequestRange ?? each.RequestTxn)),
        _ => [],
    };

    public IMessage Draw(CallKind kind, Operation operation)
    {
        IMessage request = kind switch
        {
            CallKind.Range or CallKind.SortedRange => Range(isSorted: kind == CallKind.SortedRange),
            CallKind.Comparisons => Txn(() => [new() { RequestRange = new() { Key = KeyOf(chance.Below(keys)) } }]),
            CallKind.ReadTxn => Txn(() => Reads(depth: 0)),
            CallKind.WriteTxn => Txn(() => Writes(operation)),
            CallKind.LeaseKeys => new LeaseTimeToLiveRequest { ID = LargestLease(operation.Life) },
            _ => new LeaseLeasesRequest(),
        };
        foreach (var range in RangesOf(request))
        {
            range.Serializable = operation.Kind == OperationKind.GetSerializable;
        }
        return request;
    }

    /// <summary>A command that moves some keys to a lease. Only the end of a lease deletes them.</summary>
    public byte[] Attachment() => CommandWriter.Create(writer =>
    {
        var (first, count) = (chance.Below(LeasedKeys / 2), chance.Between(1, LeasedKeys / 2));
        var lease = chance.Pick([0, .. world.Judges.Leases.Lists[^1]]);
        writer.Txn(new TxnShape(0, count, 0));
        for (var key = first; key < first + count; key++)
        {
            writer.Put(new() { Key = [(byte)'n', (byte)('a' + key)], Value = Value().Span, Lease = lease });
        }
    });

    private static long LargestLease(Life life) =>
        life.Node!.State.Store.Leases().DefaultIfEmpty().MaxBy(static lease => lease.Keys).Id;

    private (ByteString First, ByteString End) Interval() => chance.Below(8) switch
    {
        < 3 => (ByteString.CopyFrom(0), ByteString.CopyFrom(0)),
        < 7 => (KeyOf(chance.Below(keys / 2)), KeyOf(chance.Between(keys / 2, keys))),
        _ => (KeyOf(chance.Below(keys)), ByteString.Empty),
    };

    private RangeRequest Range(bool isSorted)
    {
        var range = new RangeRequest
        {
            Limit = chance.OneIn(3) ? chance.Between(1, keys) : 0,
            Revision = chance.OneIn(5) ? Math.Max(1, Now - chance.Below(6)) : 0,
            SortTarget = isSorted ? (SortTarget)chance.Below(5) : default,
            SortOrder = isSorted ? (SortOrder)chance.Below(3) : default,
            KeysOnly = chance.OneIn(4),
            CountOnly = chance.OneIn(8),
            MinModRevision = chance.OneIn(5) ? Math.Max(0, Now - chance.Below(100)) : 0,
        };
        (range.Key, range.RangeEnd) = Interval();
        return range;
    }

    /// <summary>Most comparisons hold for all keys, and the next write can change that.</summary>
    private Compare Comparison()
    {
        var (near, less) = (Now + chance.Between(0, 3), CompareResult.Less);
        Compare compare = chance.Below(6) switch
        {
            < 2 => new() { Target = CompareTarget.Mod, Result = less, ModRevision = near },
            2 => new() { Target = CompareTarget.Create, Result = less, CreateRevision = near },
            3 => new() { Target = CompareTarget.Version, Result = (CompareResult)chance.Below(4), Version = 0 },
            _ => new() { Target = CompareTarget.Value, Result = CompareResult.NotEqual, Value = Value() },
        };
        (compare.Key, compare.RangeEnd) = Interval();
        return compare;
    }

    private ByteString Value() => ValueOf(chance.Between(1, Values));

    private TxnRequest Txn(Func<List<RequestOp>> branch) =>
        new() { Compare = { Several(0, 3, Comparison) }, Success = { branch() }, Failure = { branch() } };

    private List<RequestOp> Reads(int depth) => Several<RequestOp>(1, 2, () => depth < 2 && chance.OneIn(5)
        ? new() { RequestTxn = Txn(() => Reads(depth + 1)) }
        : new() { RequestRange = Range(isSorted: chance.OneIn(4)) });

    /// <summary>The put of the operation's key lets the judges of the history see the transaction.</summary>
    private List<RequestOp> Writes(Operation operation)
    {
        var (first, count) = (chance.Below(keys), chance.OneIn(8) ? chance.Below(keys) : chance.Below(4));
        var written = Several(0, keys / 4, () => chance.Below(keys)).Distinct();
        List<RequestOp> all =
        [
            Put(ByteString.CopyFrom(ClientWrite.KeyOf(operation.Key)), ValueOf((long)operation.Number)),
            .. written.Where(key => key < first || key > first + count).Select(key => Put(KeyOf(key), Value())),
        ];
        all.Insert(chance.Below(all.Count + 1), new()
        {
            RequestDeleteRange = new() { Key = KeyOf(first), RangeEnd = KeyOf(first + count + 1), PrevKv = count > 1 },
        });
        foreach (var read in Reads(depth: 0))
        {
            all.Insert(chance.Below(5) switch { 0 => chance.Below(all.Count), 1 => 0, _ => all.Count }, read);
        }
        return all;
    }

    private RequestOp Put(ByteString key, ByteString value) =>
        new() { RequestPut = new() { Key = key, Value = value, PrevKv = chance.OneIn(2) } };

    private List<T> Several<T>(int least, int most, Func<T> draw) =>
        [.. Enumerable.Range(0, chance.Between(least, most)).Select(_ => draw())];
}

using System.Buffers;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Outcomes;

/// <summary>
/// A long range of a transaction that is not read yet. It changes nothing and its revision stays readable, so the
/// caller reads it in slices after the command. The caller must take a hold on the versions at once.
/// </summary>
internal sealed class DeferredRange : StoreOutcome
{
    private readonly ArrayBufferWriter<byte> _query = new();

    public DeferredRange(long revision, in RangeQuery query, RangeScan scan)
        : base(revision)
    {
        Scan = scan;
        new CommandWriter(_query).Range(in query);
    }

    public RangeScan Scan { get; }

    public RangeQuery Query
    {
        get
        {
            var reader = new CommandReader(_query.WrittenSpan);
            reader.Kind();
            return reader.Range();
        }
    }

    public static bool IsIn(StoreOutcome outcome) =>
        outcome is DeferredRange || (outcome is TxnOutcome txn && txn.Responses.Any(IsIn));
}

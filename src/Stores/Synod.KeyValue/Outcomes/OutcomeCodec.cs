using Synod.Contracts.Messages;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Outcomes;

/// <summary>
/// Writes outcomes as bytes and reads them again. The outcomes of client sessions are kept in this form.
/// </summary>
internal static class OutcomeCodec
{
    // These numbers are in snapshots, so a number never changes its meaning.
    private const byte Error = 1;
    private const byte Put = 2;
    private const byte Delete = 3;
    private const byte Range = 4;
    private const byte Txn = 5;
    private const byte Compact = 6;
    private const byte LeaseGrant = 7;
    private const byte LeaseRevoke = 8;
    private const byte LeaseUpkeep = 9;
    private const byte Alarms = 10;
    private const byte Access = 11;

    public static void Write(ByteWriter into, StoreOutcome outcome)
    {
        switch (outcome)
        {
            case ErrorOutcome error:
                Begin(into, Error, outcome);
                into.U32((uint)error.Error);
                break;
            case PutOutcome put:
                Begin(into, Put, outcome);
                Write(into, put.Previous is null ? [] : [put.Previous]);
                break;
            case DeleteOutcome delete:
                Begin(into, Delete, outcome);
                into.I64(delete.Deleted);
                Write(into, delete.Previous);
                break;
            case RangeOutcome range:
                Begin(into, Range, outcome);
                into.I64(range.Count);
                into.U8(range.More ? (byte)1 : (byte)0);
                Write(into, range.KeyValues);
                break;
            case TxnOutcome txn:
                Begin(into, Txn, outcome);
                into.U8(txn.Succeeded ? (byte)1 : (byte)0);
                into.U32((uint)txn.Responses.Count);
                foreach (var response in txn.Responses)
                {
                    Write(into, response);
                }
                break;
            case LeaseGrantOutcome grant:
                Begin(into, LeaseGrant, outcome);
                into.I64(grant.Id);
                into.I64(grant.TtlSeconds);
                break;
            case LeaseUpkeepOutcome upkeep:
                Begin(into, LeaseUpkeep, outcome);
                into.U32((uint)upkeep.Ended);
                break;
            case AlarmOutcome alarms:
                Begin(into, Alarms, outcome);
                into.U32((uint)alarms.Alarms.Count);
                foreach (var alarm in alarms.Alarms)
                {
                    into.U64(alarm.Member);
                    into.U8((byte)alarm.Kind);
                }
                break;
            case AccessOutcome:
                Begin(into, Access, outcome);
                break;
            default:
                Begin(into, outcome is CompactOutcome ? Compact : LeaseRevoke, outcome);
                break;
        }
    }

    /// <summary>Reads one outcome. After malformed input the reader is bad, and the result has no meaning.</summary>
    public static StoreOutcome Read(ref ByteReader reader)
    {
        var kind = reader.U8();
        var revision = reader.I64();
        switch (kind)
        {
            case Error:
                return new ErrorOutcome(revision, (StoreError)reader.U32());
            case Put:
                return new PutOutcome(revision, ReadKeyValues(ref reader) is [var previous, ..] ? previous : null);
            case Delete:
                return new DeleteOutcome(revision, reader.I64(), ReadKeyValues(ref reader));
            case Range:
                var count = reader.I64();
                var more = reader.Flag();
                return new RangeOutcome(revision, ReadKeyValues(ref reader), count, more);
            case Txn:
                var succeeded = reader.Flag();
                List<StoreOutcome> responses = [];
                for (var left = reader.U32(); left > 0 && !reader.IsBad; left--)
                {
                    responses.Add(Read(ref reader));
                }
                return new TxnOutcome(revision, succeeded, responses);
            case LeaseGrant:
                return new LeaseGrantOutcome(revision, reader.I64(), reader.I64());
            case LeaseUpkeep:
                return new LeaseUpkeepOutcome(revision, (int)reader.U32());
            case Alarms:
                List<Alarm> alarms = [];
                for (var left = reader.U32(); left > 0 && !reader.IsBad; left--)
                {
                    alarms.Add(new Alarm(reader.U64(), (AlarmKind)reader.U8()));
                }
                return new AlarmOutcome(revision, alarms);
            case Access:
                return new AccessOutcome(revision);
            case Compact:
                return new CompactOutcome(revision);
            case LeaseRevoke:
                return new LeaseRevokeOutcome(revision);
            default:
                reader.Bad();
                return new ErrorOutcome(revision, StoreError.Malformed);
        }
    }

    private static void Begin(ByteWriter into, byte kind, StoreOutcome outcome)
    {
        into.U8(kind);
        into.I64(outcome.Revision);
    }

    private static void Write(ByteWriter into, IReadOnlyList<StoredKeyValue> keyValues)
    {
        into.U32((uint)keyValues.Count);
        foreach (var keyValue in keyValues)
        {
            into.Bytes(keyValue.Key.Span);
            into.Bytes(keyValue.Value.Span);
            into.I64(keyValue.CreateRevision);
            into.I64(keyValue.ModRevision);
            into.I64(keyValue.Version);
            into.I64(keyValue.Lease);
        }
    }

    private static List<StoredKeyValue> ReadKeyValues(ref ByteReader reader)
    {
        List<StoredKeyValue> keyValues = [];
        for (var left = reader.U32(); left > 0 && !reader.IsBad; left--)
        {
            keyValues.Add(new StoredKeyValue(
                reader.Bytes(), reader.Bytes(), reader.I64(), reader.I64(), reader.I64(), reader.I64()));
        }
        return keyValues;
    }
}

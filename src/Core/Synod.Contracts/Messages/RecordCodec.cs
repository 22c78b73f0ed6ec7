using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Contracts.Messages;

/// <summary>
/// Encodes and decodes the durable records of a replica. The journal adds number, configuration and checksum.
/// </summary>
internal static class RecordCodec
{
    /// <summary>
    /// The first byte of an acceptance. <see cref="StateRecordKind.Accepted"/> itself is the first byte of acceptances
    /// in data directory format 1. Journals contain both.
    /// </summary>
    private const byte AcceptedMark = 6;

    /// <summary>
    /// The first byte of a learned decree. <see cref="StateRecordKind.Learned"/> itself is the first byte in data
    /// directory format 1.
    /// </summary>
    private const byte LearnedMark = 7;

    /// <summary>Writes one record.</summary>
    public static void Write(ByteWriter writer, in StateRecord record)
    {
        writer.U8(record.Kind switch
        {
            StateRecordKind.Accepted => AcceptedMark,
            StateRecordKind.Learned => LearnedMark,
            _ => (byte)record.Kind,
        });
        switch (record.Kind)
        {
            case StateRecordKind.Promised:
                writer.Ballot(record.Ballot);
                break;
            case StateRecordKind.Accepted:
                writer.Ballot(record.Ballot);
                writer.Slot(record.Slot);
                writer.Decree(record.Decree);
                break;
            case StateRecordKind.Learned:
                writer.Slot(record.Slot);
                writer.Decree(record.Decree);
                break;
            case StateRecordKind.ChosenUpTo or StateRecordKind.Jumped:
                writer.Slot(record.Slot);
                break;
            default:
                Check.Fail($"record kind {record.Kind}");
                break;
        }
    }

    /// <summary>Reads one record. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out StateRecord record)
    {
        var r = new ByteReader(bytes);
        var first = r.U8();
        switch (first)
        {
            case (byte)StateRecordKind.Promised:
                record = new StateRecord(StateRecordKind.Promised, r.Ballot(), default, default);
                break;
            case AcceptedMark:
                record = new StateRecord(StateRecordKind.Accepted, r.Ballot(), r.Slot(), r.Decree());
                break;
            case LearnedMark:
                record = new StateRecord(StateRecordKind.Learned, default, r.Slot(), r.Decree());
                break;
            case (byte)StateRecordKind.Accepted:
                record = new StateRecord(
                    StateRecordKind.Accepted, r.Ballot(), r.Slot(), ReadFirstFormat(ref r, bytes));
                break;
            case (byte)StateRecordKind.Learned:
                record = new StateRecord(StateRecordKind.Learned, default, r.Slot(), ReadFirstFormat(ref r, bytes));
                break;
            case (byte)StateRecordKind.ChosenUpTo or (byte)StateRecordKind.Jumped:
                record = new StateRecord((StateRecordKind)first, default, r.Slot(), default);
                break;
            default:
                record = default;
                return false;
        }
        return !r.IsBad && r.IsAtEnd;
    }

    private static Decree ReadFirstFormat(ref ByteReader r, ReadOnlyMemory<byte> record)
    {
        var value = new Value(record[r.Position..]);
        r.Skip(value.Length);
        if (!FirstFormatDecree.TryRead(value, out _, out _))
        {
            r.Bad();
        }
        return new Decree(DecreeKind.FirstFormat, value);
    }
}

using Synod.ZooKeeper.Protocol;

namespace Synod.Api.ZooKeeper.Import;

/// <summary>Applies the logs of ZooKeeper to a tree, and checks that no transaction between them is missing.</summary>
/// <param name="tree">The tree.</param>
/// <param name="start">The zxid of its snapshot; 0 without one.</param>
/// <param name="notes">Receives what is left out.</param>
internal sealed class LogReplay(ImportedTree tree, long start, List<string> notes)
{
    private const byte EndOfRecord = 0x42;

    /// <summary>The first zxid that was applied; null before it.</summary>
    public long? First { get; private set; }

    public long Last { get; private set; } = start;

    /// <summary>The zxids that must be in the logs. Each is removed when it is found.</summary>
    public HashSet<long> Expected { get; } = [];

    /// <exception cref="EndOfStreamException">The file ends within a record. Those before it are applied.</exception>
    public void Apply(JuteStream log)
    {
        log.RequireHeader("ZKLG"u8);
        while (ReadRecord(log) is { } record)
        {
            var reader = new JuteReader(record);
            var (session, _, zxid, time) = (reader.Long(), reader.Int(), reader.Long(), reader.Long());
            var op = (OpCode)reader.Int();
            if (zxid <= Last)
            {
                continue;
            }
            // The upper half is the epoch of a leader, whose first transaction has the number 1.
            if (zxid != Last + 1 && (zxid >> 32 == Last >> 32 || (uint)zxid > 1))
            {
                throw new InvalidDataException($"the transactions between 0x{Last:x} and 0x{zxid:x} are missing");
            }
            First ??= zxid;
            Expected.Remove(zxid);
            tree.Replay(op, reader.Rest, session, Last = zxid, time);
        }
    }

    /// <summary>
    /// Returns null at the end. ZooKeeper writes zeros ahead, so after a crash only zeros follow the incomplete record.
    /// No later file would show that records of the last log are missing, so all else is refused.
    /// </summary>
    private byte[]? ReadRecord(JuteStream log)
    {
        var checksum = log.LongOrZero();
        var (record, end) = checksum == 0 ? ([], 0) : (log.Buffer() ?? [], log.Byte());
        if (end == EndOfRecord && JuteStream.Adler32(record) == checksum)
        {
            return record;
        }
        if (end != 0 || BeginsWithRecord(record, checksum) || !log.IsRestZero())
        {
            throw new InvalidDataException($"the record after 0x{Last:x} is damaged");
        }
        if (checksum != 0)
        {
            notes.Add($"The record after 0x{Last:x} is incomplete, as after a crash, and is left out.");
        }
        return null;
    }

    /// <summary>Whether a damaged length makes a whole record, and those after it, look like a part of one.</summary>
    private static bool BeginsWithRecord(byte[] bytes, long checksum)
    {
        var sum = JuteStream.Adler32([]);
        foreach (var each in bytes)
        {
            if (each == EndOfRecord && sum == checksum)
            {
                return true;
            }
            sum = JuteStream.Adler32([each], sum);
        }
        return false;
    }
}

using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Storage.Durable;

/// <summary>
/// The bytes of a <see cref="RecordFile"/>: two marks, the batches, and zeros. Each part is a <see cref="StateRecord"/>
/// that fills whole blocks, so that a torn write damages no other part. The serial of a mark is the end of the synced
/// batches. The serial of a batch is its own offset, and its state has each record after its length.
/// </summary>
internal static class RecordFileFormat
{
    public const int BlockBytes = 4096;
    public const int FileBytesMax = 2047 << 20;

    private const int Marks = 2;
    private const int SpareBytesMin = 64 * BlockBytes;

    public static int OffsetOfMark(int mark) => mark * BlockBytes;

    public static byte[] Mark(long end) => InBlocks(StateRecord.Write((ulong)end, []));

    public static byte[] Batch(long offset, IReadOnlyList<byte[]> records)
    {
        if (records.Sum(static record => record.Length + (long)sizeof(long)) > FileBytesMax / 2 - SpareBytesMin)
        {
            throw new DirectoryRefusedException($"A store holds less than {FileBytesMax / 2} bytes of records.");
        }
        var writer = new StateWriter();
        foreach (var record in records)
        {
            writer.WriteBytes(record);
        }
        return InBlocks(StateRecord.Write((ulong)offset, writer.Written));
    }

    /// <summary>The file has as much room as its records take, so that a large store is copied rarely.</summary>
    public static byte[] NewFile(IReadOnlyList<byte[]> records, out int end)
    {
        var batch = Batch(OffsetOfMark(Marks), records);
        end = OffsetOfMark(Marks) + batch.Length;
        var file = new byte[end + Math.Max(batch.Length, SpareBytesMin)];
        for (var mark = 0; mark < Marks; mark++)
        {
            Mark(end).CopyTo(file, OffsetOfMark(mark));
        }
        batch.CopyTo(file, OffsetOfMark(Marks));
        return file;
    }

    /// <summary>
    /// Reads all intact batches. One after the highest mark counts too, because its own mark may be the damaged one.
    /// </summary>
    /// <exception cref="FormatException">A batch that a mark covers is damaged, or both marks are.</exception>
    public static List<byte[]> Read(ReadOnlyMemory<byte> file)
    {
        var synced = Enumerable.Range(0, Marks).Max(mark => PartAt(file, OffsetOfMark(mark))?.Serial)
            ?? throw new FormatException("Its beginning is damaged, or a later release has written it.");
        List<byte[]> records = [];
        var offset = OffsetOfMark(Marks);
        while (PartAt(file, offset) is var (serial, state) && serial == (ulong)offset)
        {
            AddRecords(state, records);
            offset += RoundUp(StateRecord.HeaderBytes + state.Length);
        }
        return (ulong)offset >= synced
            ? records
            : throw new FormatException($"It was synced up to byte {synced}, but is damaged after byte {offset}.");
    }

    private static (ulong Serial, ReadOnlyMemory<byte> State)? PartAt(ReadOnlyMemory<byte> file, int offset)
    {
        var rest = file[Math.Min(offset, file.Length)..];
        var verdict = StateRecord.Read(StateRecord.First(rest), out var serial, out var state);
        return verdict == StateVerdict.Intact ? (serial, state) : null;
    }

    private static void AddRecords(ReadOnlyMemory<byte> batch, List<byte[]> records)
    {
        try
        {
            for (var reader = new StateReader(batch); !reader.IsAtEnd;)
            {
                records.Add(reader.ReadBytes().ToArray());
            }
        }
        catch (InvariantViolatedException e)
        {
            throw new FormatException("A part of it has a correct checksum, but holds no records.", e);
        }
    }

    private static int RoundUp(int bytes) => bytes + (-bytes & (BlockBytes - 1));

    private static byte[] InBlocks(byte[] part)
    {
        Array.Resize(ref part, RoundUp(part.Length));
        return part;
    }
}

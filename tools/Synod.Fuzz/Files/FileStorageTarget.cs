using System.IO.Compression;
using Synod.Objects.FileStorage;

namespace Synod.Fuzz.Files;

/// <summary>A FileStorage file, as an import reads it and as an export continues it.</summary>
internal sealed class FileStorageTarget : FuzzTarget
{
    public override string Name => "filestorage";

    public override string[] Assemblies => ["Synod.Objects.FileStorage"];

    public override IEnumerable<byte[]> Seeds()
    {
        var file = new MemoryStream();
        var writer = new FileStorageWriter(file);
        byte[] content = [0x80, 3, .. "cZODB.blob\nBlob\n.N."u8];
        FileRecord[][] transactions =
        [
            [new(0, content, 0), new(1, Compressed(content), 0)],
            [new(0, new byte[] { 1 }, 0), new(1, null, 0)],
            [new(0, content, DataTid: 1)],
            [new(0, content, DataTid: 3)],
        ];
        foreach (var (index, records) in transactions.Index())
        {
            Append(writer, (ulong)index + 1, records);
            yield return file.ToArray();
        }
    }

    protected override bool Run(byte[] input)
    {
        var tids = Read(input);
        Continue(input, tids);
        return tids is not null;
    }

    /// <summary>The transactions of a file; null if the file is refused.</summary>
    private static List<ulong>? Read(byte[] file)
    {
        try
        {
            var reader = new FileStorageReader(new MemoryStream(file));
            List<ulong> tids = [];
            while (reader.TryReadTransaction(out var transaction))
            {
                tids.Add(transaction.Tid);
                while (reader.TryReadRecord(out var record))
                {
                    _ = (record.IsBlob, record.IsOpaque);
                }
            }
            return tids;
        }
        catch (FileStorageException)
        {
            return null;
        }
    }

    /// <summary>Appends a transaction. A file that was readable must keep its transactions.</summary>
    private static void Continue(byte[] input, List<ulong>? tids)
    {
        var file = new MemoryStream();
        file.Write(input);
        try
        {
            var writer = new FileStorageWriter(file);
            if (writer.LastTid == ulong.MaxValue)
            {
                return;
            }
            // The first record is an undo, for which the writer follows the chain of older records.
            Append(writer, ulong.MaxValue, [new(0, new byte[] { 1 }, DataTid: 1), new(1, new byte[] { 2 }, 0)]);
        }
        catch (FileStorageException)
        {
            return; // The writer checks fields that the reader does not need.
        }
        Require(
            tids is null || Read(file.ToArray())?.SequenceEqual([.. tids, ulong.MaxValue]) == true,
            "a readable file has lost transactions after it was continued");
    }

    private static void Append(FileStorageWriter writer, ulong tid, FileRecord[] records)
    {
        writer.Begin(new FileTransaction(tid, (byte)' ', "ann"u8.ToArray(), "note"u8.ToArray(), default));
        foreach (var record in records)
        {
            writer.Add(record);
        }
        writer.End();
        writer.Flush();
    }

    private static byte[] Compressed(byte[] content)
    {
        var packed = new MemoryStream();
        using (var stream = new ZLibStream(packed, CompressionLevel.Fastest))
        {
            stream.Write(content);
        }
        return [.. ".z"u8, .. packed.ToArray()];
    }
}

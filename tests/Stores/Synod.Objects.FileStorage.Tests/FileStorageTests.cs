using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using Synod.Objects.FileStorage.Format;

namespace Synod.Objects.FileStorage.Tests;

public sealed class FileStorageTests
{
    private static readonly FileRecord[][] Sample =
    [
        [new(0, Bytes("root"), 0), new(5, Bytes("a"), 0)],
        [new(5, Bytes("b"), 0)],
        [new(5, Bytes("a"), 1)],
        [new(5, null, 0), new(300, new byte[3_000_000], 0)],
        [new(5, null, 4), new(300, new byte[3_000_000], 4)],
        [],
    ];

    [Fact]
    public void A_file_returns_what_was_written()
    {
        var file = Write(Sample);
        Assert.True(file.Length is > 3_000_000 and < 3_001_000); // The second large record refers to the first one.
        AssertEqual(Sample, Read(new FileStorageReader(file)));
    }

    [Fact]
    public void The_bytes_are_those_of_the_specification()
    {
        var file = new MemoryStream();
        var writer = new FileStorageWriter(file);
        writer.Begin(new FileTransaction(0x0102, (byte)' ', Bytes("u"), Bytes("de"), default));
        writer.Add(new FileRecord(7, Bytes("xyz"), 0));
        writer.End();
        writer.Begin(new FileTransaction(0x0103, (byte)'p', default, default, default));
        writer.Add(new FileRecord(7, Bytes("xyz"), 0x0102));
        writer.End();
        writer.Flush();
        const string First = "0000000000000102" + "0000000000000047" + "20" + "0001" + "0002" + "0000" + "75" + "6465"
            + "0000000000000007" + "0000000000000102" + "0000000000000000" + "0000000000000004" + "0000"
            + "0000000000000003" + "78797A" + "0000000000000047";
        const string Second = "0000000000000103" + "0000000000000049" + "70" + "0000" + "0000" + "0000"
            + "0000000000000007" + "0000000000000103" + "000000000000001E" + "0000000000000053" + "0000"
            + "0000000000000000" + "000000000000001E" + "0000000000000049";
        Assert.Equal("46533330" + First + Second, Convert.ToHexString(file.ToArray()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_writer_continues_after_every_possible_interruption()
    {
        FileRecord[][] all = [.. Sample[..3], [new(6, Bytes("c"), 0)], [new(5, Bytes("b"), 2)]];
        var complete = Write(all).ToArray();
        for (var length = 0; length <= complete.Length; length++)
        {
            var file = new MemoryStream();
            file.Write(complete.AsSpan(0, length));
            var writer = new FileStorageWriter(file);
            Write(writer, all, (int)writer.LastTid);
            Assert.Equal(complete, file.ToArray());
        }
    }

    [Fact]
    public void An_incomplete_transaction_at_the_end_is_reported()
    {
        var complete = Write(Sample[..3]).ToArray();
        var ends = new List<long> { 4 };
        var reader = new FileStorageReader(new MemoryStream(complete));
        while (reader.TryReadTransaction(out _))
        {
            ends.Add(reader.Position);
        }
        for (var length = 4; length <= complete.Length; length++)
        {
            reader = new FileStorageReader(new MemoryStream(complete[..length]));
            Assert.Equal(ends.Count(end => end <= length) - 1, Read(reader).Count);
            Assert.Equal(!ends.Contains(length), reader.HasUnfinishedEnd);
        }
    }

    [Fact]
    public void Another_file_is_refused()
    {
        foreach (var (content, problem) in new[] { ("", "FS30"), ("SQLite format 3", "FS30"), ("FS21", "Python 2") })
        {
            var file = new MemoryStream(Encoding.ASCII.GetBytes(content));
            var refused = Assert.Throws<FileStorageException>(() => new FileStorageReader(file));
            Assert.Contains(problem, refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Random_damage_is_an_error_or_changes_the_content()
    {
        var random = new Random(1);
        var complete = Write(Sample[..3]).ToArray();
        var refused = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var damaged = complete.ToArray();
            damaged[random.Next(4, damaged.Length)] = (byte)random.Next(256);
            try
            {
                Read(new FileStorageReader(new MemoryStream(damaged)));
            }
            catch (FileStorageException)
            {
                refused++;
            }
        }
        Assert.True(refused > 1_000, $"{refused}");
    }

    [Theory]
    [InlineData(16, 0)] // The previous record of the object.
    [InlineData(16, long.MinValue)]
    [InlineData(RecordHeader.Bytes, 0)] // The record that has the content.
    [InlineData(RecordHeader.Bytes, 1000)]
    public void A_file_with_a_record_that_refers_to_no_older_one_is_not_continued(int field, long distance)
    {
        var file = Write(Sample[..3]).ToArray();
        var last = file.Length - sizeof(ulong) - RecordHeader.PlaceBytes - RecordHeader.Bytes;
        Assert.Equal(3UL, new FileStorageWriter(new MemoryStream(file)).LastTid);
        BinaryPrimitives.WriteInt64BigEndian(file.AsSpan(last + field), last + distance);
        Assert.Throws<FileStorageException>(() => new FileStorageWriter(new MemoryStream(file)));
    }

    private static MemoryStream Write(FileRecord[][] transactions)
    {
        var file = new MemoryStream();
        Write(new FileStorageWriter(file), transactions, 0);
        return file;
    }

    /// <summary>Writes the transactions after the first ones. Their numbers begin with 1.</summary>
    private static void Write(FileStorageWriter writer, FileRecord[][] transactions, int after)
    {
        for (var i = after; i < transactions.Length; i++)
        {
            writer.Begin(new FileTransaction((ulong)i + 1, (byte)' ', Bytes("user"), Bytes($"number {i}"), default));
            foreach (var record in transactions[i])
            {
                writer.Add(record);
            }
            writer.End();
        }
        writer.Flush();
    }

    private static List<FileRecord[]> Read(FileStorageReader reader)
    {
        var transactions = new List<FileRecord[]>();
        while (reader.TryReadTransaction(out var transaction))
        {
            var records = new List<FileRecord>();
            while (reader.TryReadRecord(out var record))
            {
                records.Add(record);
            }
            transactions.Add([.. records]);
        }
        return transactions;
    }

    private static void AssertEqual(FileRecord[][] expected, List<FileRecord[]> actual)
    {
        Assert.Equal(expected.Length, actual.Count);
        foreach (var (one, other) in expected.SelectMany(static all => all).Zip(actual.SelectMany(static all => all)))
        {
            Assert.Equal((one.Oid, one.DataTid, one.Data is null), (other.Oid, other.DataTid, other.Data is null));
            Assert.True(one.Data.GetValueOrDefault().Span.SequenceEqual(other.Data.GetValueOrDefault().Span));
        }
    }

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>The last two records are not blobs, but refer to one.</summary>
    [Theory]
    [InlineData(true, "\u0080\u0003cZODB.blob\nBlob\nq\u0001.")]
    [InlineData(true, "cZODB.blob\nBlob\n.")]
    [InlineData(false, "\u0080\u0003cBTrees.LOBTree\nLOBTree\nq\u0001.\u0080\u0003((K\u0001(C\u0008cZODB.blob\nBlob\n")]
    [InlineData(false, "\u0080\u0003cm.models\nFile\nq\u0001.\u0080\u0003}X\u0004blobcZODB.blob\nBlob\n")]
    public void A_blob_is_recognised_by_its_class_also_if_it_is_compressed(bool isBlob, string record)
    {
        var data = Encoding.Latin1.GetBytes(record);
        using var compressed = new MemoryStream();
        using (var stream = new ZLibStream(compressed, CompressionMode.Compress, leaveOpen: true))
        {
            stream.Write(data);
        }
        Assert.Equal(isBlob, new FileRecord(1, data, 0).IsBlob);
        Assert.Equal(isBlob, new FileRecord(1, (byte[])[.. ".z"u8, .. compressed.ToArray()], 0).IsBlob);
        Assert.False(new FileRecord(1, ".zgarbage"u8.ToArray(), 0).IsBlob);
    }
}

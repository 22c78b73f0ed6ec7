using Synod.Api.ZooKeeper.Import;
using Synod.Hosting.Backup;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Tests;

/// <summary>Files that a running ZooKeeper does not readily write. The log has three creations.</summary>
public sealed class ImportTests : IDisposable
{
    private const long Session = unchecked((long)0xFF00_0000_0000_0007);
    private const int HeaderBytes = 16;

    private static readonly int s_recordBytes = RecordOf(1).Length;
    private static readonly int s_logBytes = HeaderBytes + (3 * s_recordBytes);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-import-");
    private readonly List<string> _notes = [];
    private readonly byte[] _log =
        [.. "ZKLG"u8, .. Bytes(2, 0L), .. RecordOf(2), .. RecordOf(3), .. RecordOf(4), .. new byte[100_000]];

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void A_negative_owner_is_a_session_or_a_TTL()
    {
        var tree = Read(_log);
        Assert.Equal((NodeKind.Ephemeral, Session), KindOf("/e"u8));
        Assert.Equal((NodeKind.Ttl, 8), KindOf("/t"u8));
        Assert.Equal(4, tree.Zxids.Last);

        (NodeKind, long) KindOf(ReadOnlySpan<byte> path) => (tree.Nodes.Find(path)!.Kind, tree.Nodes.Find(path)!.Owner);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_changed_bit_of_the_last_log_loses_a_write()
    {
        for (var bit = 8 * HeaderBytes; bit < 8 * (HeaderBytes + s_recordBytes); bit++)
        {
            _log[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<BackupException>(() => Read(_log));
            _log[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void Zeros_before_further_records_are_damage(int keptBytes)
    {
        _log.AsSpan(HeaderBytes, s_recordBytes)[keptBytes..].Clear();
        Assert.Throws<BackupException>(() => Read(_log));
    }

    [Fact]
    public void A_copy_that_ends_within_a_record_is_refused()
    {
        for (var length = s_logBytes - s_recordBytes + sizeof(long); length < s_logBytes; length++)
        {
            Assert.Throws<BackupException>(() => Read(_log[..length]));
        }
        Assert.Equal(4, Read(_log[..s_logBytes]).Zxids.Last);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public void The_last_record_of_a_crash_is_left_out_with_a_note(int missingBytes)
    {
        _log.AsSpan(s_logBytes - missingBytes).Clear();
        Assert.Equal(3, Read(_log).Zxids.Last);
        Assert.Contains("incomplete", Assert.Single(_notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_cut_log_is_imported_after_a_confirmation()
    {
        Assert.Throws<BackupException>(() => Read(_log[..(s_logBytes - 1)]));
        Assert.Equal(3, ReadAfterConfirmation("log.2 ends within the record after 0x3").Zxids.Last);
    }

    [Fact]
    public void A_snapshot_is_passed_over_without_a_confirmation_only_if_the_logs_have_its_writes()
    {
        Write("snapshot.4", [.. "ZKSN"u8]);
        Assert.Equal(4, Read(_log).Zxids.Last);
        Assert.EndsWith("snapshot.4 is not used: it is incomplete.", Assert.Single(_notes), StringComparison.Ordinal);
        Write("snapshot.5", [.. "ZKSN"u8]);
        Assert.Equal(4, ReadAfterConfirmation("The logs lack 0x5").Zxids.Last);
    }

    [Fact]
    public void Logs_without_a_snapshot_must_begin_with_the_first_write()
    {
        Write("log.2", _log);
        Assert.Contains(
            "there is no snapshot. Name the dataDir too",
            Assert.Throws<BackupException>(() => ZooKeeperFiles.Read([_directory.FullName], [], true)).Message,
            StringComparison.Ordinal);
        Write("log.2", [.. _log[..HeaderBytes], .. RecordOf(0x3_0000_0001)]);
        Assert.Equal(5, ReadAfterConfirmation("do not begin with the first zxid").Nodes.Count);
        Write("log.2", [.. _log[..HeaderBytes], .. RecordOf(0x1_0000_0001)]);
        Assert.Equal(5, ZooKeeperFiles.Read([_directory.FullName], []).Nodes.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Nodes_above_the_limit_for_requests_are_named()
    {
        Read([.. _log[..s_logBytes], .. RecordOf(5, new('x', 1_100_000)), .. RecordOf(6, new('x', 8_000_000))]);
        Assert.Collection(
            _notes,
            static note => Assert.Contains(
                "/5 (1100000 bytes). Start the members with --zookeeper-max-request-bytes 1100049 ", note,
                StringComparison.Ordinal),
            static note => Assert.Contains("7340032 bytes: /6 (8000000 bytes).", note, StringComparison.Ordinal));
    }

    private static byte[] Bytes(params object?[] fields) => Call.FrameOf(fields)[Frames.LengthBytes..];

    private static object[] Node(string path, long owner = 0) => [path, "", -1L, 1L, 1L, 0L, 0L, 0, 0, 0, owner, 1L];

    private static byte[] RecordOf(long zxid, string data = "data")
    {
        var record = Bytes(Session, 1, zxid, 0L, (int)OpCode.Create, $"/{zxid}", data, Ace.Open, false, (int)zxid);
        return [.. Bytes((long)JuteStream.Adler32(record), record), 0x42];
    }

    private void Write(string name, byte[] bytes) => File.WriteAllBytes(Path.Combine(_directory.FullName, name), bytes);

    private TreeState ReadAfterConfirmation(string doubt)
    {
        var refusal = Assert.Throws<BackupException>(() => ZooKeeperFiles.Read([_directory.FullName], [])).Message;
        Assert.Contains(doubt, refusal, StringComparison.Ordinal);
        Assert.Contains("--allow-missing-writes", refusal, StringComparison.Ordinal);
        var tree = ZooKeeperFiles.Read([_directory.FullName], _notes, allowsMissingWrites: true);
        Assert.Contains(_notes, note => note.Contains(doubt, StringComparison.Ordinal));
        return tree;
    }

    private TreeState Read(byte[] log)
    {
        byte[] snapshot =
        [
            .. "ZKSN"u8,
            .. Bytes([2, 0L, 1, Session, 4000, 0, .. Node(""), .. Node("/zookeeper")]),
            .. Bytes([.. Node("/e", Session), .. Node("/t", Session + 1), "/"]),
        ];
        File.WriteAllBytes(
            Path.Combine(_directory.FullName, "snapshot.1"),
            [.. snapshot, .. Bytes((long)JuteStream.Adler32(snapshot))]);
        File.WriteAllBytes(Path.Combine(_directory.FullName, "log.2"), log);
        return ZooKeeperFiles.Read([_directory.FullName], _notes);
    }
}

using System.Text;
using Synod.Api.Zeo.Tests;
using Synod.Objects.FileStorage;
using Synod.Objects.FileStorage.Blobs;
using Synod.Server.CommandLine;
using Synod.Server.ObjectFiles;

namespace Synod.Server.Tests;

[Trait("Category", "Slow")]
public sealed class ObjectsCommandTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>, IDisposable
{
    private const ulong FirstTid = 0x03F0_0000_0000_0000;
    private const ulong TidStep = 100;
    private const int Transactions = 40;

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-fs-").FullName;
    private readonly string _database = server.NewDatabase();

    private string Source => Path.Combine(_directory, "Data.fs");

    private string SourceBlobs => Path.Combine(_directory, "blobs");

    private string Exported => Path.Combine(_directory, "Copy.fs");

    private string ExportedBlobs => Path.Combine(_directory, "copy-blobs");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task An_export_of_an_import_has_the_same_bytes()
    {
        WriteSource(Transactions);
        await ImportAsync(0, "imported 40 transactions");
        await ExportAsync();
        Assert.Equal(await File.ReadAllBytesAsync(Source), await File.ReadAllBytesAsync(Exported));
        Assert.Equal(Files(SourceBlobs), Files(ExportedBlobs));
        Assert.NotEmpty(Files(SourceBlobs));
        foreach (var path in Directory.GetFiles(ExportedBlobs, "*.blob", SearchOption.AllDirectories)
            .Append(Exported).Append(ExportedBlobs))
        {
            Assert.True(
                OperatingSystem.IsWindows() || !File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead), path);
        }

        // Everything is there already.
        await ImportAsync(0, "imported 0 transactions");
    }

    [Fact]
    public async Task A_server_that_refuses_long_writes_imports_all_before_a_long_transaction()
    {
        using (var file = File.Create(Source))
        {
            var writer = new FileStorageWriter(file);
            foreach (var (place, objects) in ((ulong[])[6_001, 6_001, 12_001]).Index())
            {
                writer.Begin(new FileTransaction(FirstTid + (ulong)place, (byte)' ', default, default, default));
                for (var oid = 0UL; oid < objects; oid++)
                {
                    writer.Add(new FileRecord(oid, Bytes("x"), 0));
                }
                writer.End();
            }
            writer.Flush();
        }
        var strict = new ServerUnderTest { Databases = 1, RefusesLongWrites = true };
        await strict.InitializeAsync();
        try
        {
            using var error = new StringWriter();
            Assert.Equal(1, await SynodCommandLine.RunAsync(
                ["objects", "import", Source, "--storage", "t1", "--endpoints", $"unix://{strict.SocketPath}"],
                TextWriter.Null, error));
            Assert.Contains("--refuse-long-writes", error.ToString(), StringComparison.Ordinal);
            Assert.Equal(FirstTid + 1, await strict.ReadAsync(static tables => tables.NewestOf(0, out _)));
        }
        finally
        {
            await strict.DisposeAsync();
        }
    }

    [Fact]
    public async Task An_import_and_an_export_continue()
    {
        WriteSource(Transactions);
        var complete = await File.ReadAllBytesAsync(Source);
        await File.WriteAllBytesAsync(Source, complete[..(complete.Length / 2)]);
        await ImportAsync(1, "ends with a part of a transaction");
        await ExportAsync();
        var begun = await File.ReadAllBytesAsync(Exported);
        Assert.Equal(complete[..begun.Length], begun);
        File.Move(Exported, Exported + ".part");
        await File.AppendAllTextAsync(Exported + ".part", "not a transaction");

        await File.WriteAllBytesAsync(Source, complete);
        await ImportAsync(0, "imported");
        await ExportAsync();
        Assert.Equal(complete, await File.ReadAllBytesAsync(Exported));
        Assert.Equal(Files(SourceBlobs), Files(ExportedBlobs));
    }

    [Fact]
    public async Task A_transaction_above_the_limit_becomes_several()
    {
        WriteSource(21);
        using (var file = File.OpenRead(Source))
        {
            var copy = new DatabaseCopy(
                $"unix://{server.SocketPath}", _database, TextWriter.Null, CancellationToken.None);
            new ObjectImport(file, BlobDirectory.Open(SourceBlobs), skipsMissingBlobs: false, copy, 1_000_000).Run();
        }
        await ExportAsync();
        using var exported = File.OpenRead(Exported);
        var reader = new FileStorageReader(exported);
        var tids = new List<ulong>();
        var oids = new List<ulong>();
        while (reader.TryReadTransaction(out var transaction))
        {
            tids.Add(transaction.Tid);
            while (transaction.Description.Span.SequenceEqual("number 20"u8) && reader.TryReadRecord(out var record))
            {
                oids.Add(record.Oid);
            }
        }
        Assert.Equal(
            [.. Enumerable.Range(1, 19).Select(static i => i * (int)TidStep), 1996, 1997, 1998, 1999, 2000, 2100],
            tids.Select(static tid => (int)(tid - FirstTid)));
        Assert.Equal([0, 2, 3, .. Enumerable.Range(10, 20).Select(static oid => (ulong)oid)], oids);
    }

    [Fact]
    public async Task Another_database_is_not_changed()
    {
        WriteSource(3);
        await ImportAsync(0, "imported 3 transactions");
        File.Delete(Source);
        WriteSource(5, FirstTid + 1_000_000);
        await ImportAsync(1, "the database has transactions that the file does not have, such as 03f000000000012c");
        WriteSource(2);
        await ImportAsync(1, "the database has transactions that the file does not have");
    }

    [Fact]
    public async Task Problems_are_one_line()
    {
        WriteSource(Transactions);
        await RunAsync(1, "the database has blobs; name their directory", "import", Source);
        Directory.Delete(SourceBlobs, recursive: true);
        Directory.CreateDirectory(SourceBlobs);
        await ImportAsync(1, "is missing; --skip-missing-blobs");
        await RunAsync(0, "blobs are missing", "import", Source, "--skip-missing-blobs");
        await RunAsync(1, "already exists", "export", Source);
        await RunAsync(1, "Could not find file", "import", Exported);
        await RunAsync(1, "no node answers at 127.0.0.1:1", "import", Source, "--endpoints", "127.0.0.1:1");
        await RunAsync(1, "unknown storage: none", "import", Source, "--storage", "none");
        await File.WriteAllTextAsync(Source, "something else");
        await RunAsync(1, "does not begin with FS30", "import", Source);
    }

    [Fact]
    public async Task The_blob_of_an_encrypted_record_is_imported()
    {
        var path = BlobDirectory.Create(SourceBlobs).PathOf(1, FirstTid);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllTextAsync(path, "content");
        using (var file = File.Create(Source))
        {
            var writer = new FileStorageWriter(file);
            writer.Begin(new FileTransaction(FirstTid, (byte)' ', default, default, default));
            writer.Add(new FileRecord(0, Bytes(".e root"), 0));
            writer.Add(new FileRecord(1, Bytes(".e blob"), 0));
            writer.Add(new FileRecord(2, (byte[])[.. ".z"u8, 0x78, 0xBB, 1, 2, 3, 4, 5, 6], 0));
            writer.End();
            writer.Flush();
        }
        await ImportAsync(0, "imported 1 transactions");
        await ExportAsync();
        Assert.Equal(Files(SourceBlobs), Files(ExportedBlobs));
    }

    [Fact]
    public async Task An_extension_with_bytes_as_keys_is_exported()
    {
        using var client = new TestClient(server, _database);
        ReadOnlyMemory<byte> extension = Convert.FromHexString("81C4017801");
        client.Tell("tpc_begin", 1, "me", "test", extension, null, " ");
        Assert.Equal("[]", client.Ask("vote", 1));
        client.Ask("tpc_finish", 1);
        await ExportAsync();
    }

    [Fact]
    public void An_export_has_every_object_although_a_pack_removes_the_state_of_its_beginning()
    {
        using var client = new TestClient(server, _database);
        client.Commit(1, (1, 0, new string('x', 2_000_000)));
        var first = client.Commit(2, (0, 0, "N.N."));
        using var file = new ObservedFile(() =>
        {
            client.Commit(3, (0, first, "K1.N."));
            var tomorrow = (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds;
            Assert.Equal("nil", client.Ask("pack", tomorrow, true));
            Assert.True(SpinWait.SpinUntil(
                () => client.Ask("loadSerial", 0UL, first).StartsWith("error", StringComparison.Ordinal),
                TimeSpan.FromMinutes(1)));
        });
        var copy = new DatabaseCopy($"unix://{server.SocketPath}", _database, TextWriter.Null, CancellationToken.None);
        new ObjectExport(file, null, copy).Run();
        var reader = new FileStorageReader(file);
        var oids = new List<ulong>();
        while (reader.TryReadTransaction(out _))
        {
            while (reader.TryReadRecord(out var record))
            {
                oids.Add(record.Oid);
            }
        }
        Assert.Equal([1, 0], oids);
    }

    [Fact]
    public void An_import_counts_the_transactions_whose_answers_were_lost()
    {
        using var client = new TestClient(server, _database);
        using var file = new InterruptingFile(at: 1_500_000, wait: () => client.NextPush());
        var writer = new FileStorageWriter(file);
        for (var i = 0UL; i < 3; i++)
        {
            writer.Begin(new FileTransaction(FirstTid + i, (byte)' ', default, default, default));
            writer.Add(new FileRecord(i, new byte[600_000], 0));
            writer.End();
        }
        writer.Flush();
        using var output = new StringWriter();
        var copy = new DatabaseCopy($"unix://{server.SocketPath}", _database, output, CancellationToken.None);
        new ObjectImport(file, null, skipsMissingBlobs: false, copy).Run();
        Assert.Contains("interrupted", output.ToString(), StringComparison.Ordinal);
        Assert.StartsWith("3 transactions, 1.8 MB", copy.Summary, StringComparison.Ordinal);
    }

    private Task ImportAsync(int exitCode, string text) =>
        RunAsync(exitCode, text, "import", Source, "--blob-dir", SourceBlobs);

    private Task ExportAsync() => RunAsync(0, "exported", "export", Exported, "--blob-dir", ExportedBlobs);

    private async Task RunAsync(int exitCode, string text, params string[] args)
    {
        using var output = new StringWriter();
        string[] defaults = [
            .. args.Contains("--endpoints") ? [] : new[] { "--endpoints", $"unix://{server.SocketPath}" },
            .. args.Contains("--storage") ? [] : new[] { "--storage", _database },
        ];
        var result = await SynodCommandLine.RunAsync(["objects", .. args, .. defaults], output, output);
        Assert.Contains(text, output.ToString(), StringComparison.Ordinal);
        Assert.Equal(exitCode, result);
    }

    /// <summary>Writes a file with old revisions, undo records, deletions, blobs, and a large transaction.</summary>
    private void WriteSource(int transactions, ulong firstTid = FirstTid)
    {
        using var file = File.Create(Source);
        var writer = new FileStorageWriter(file);
        var blobs = BlobDirectory.Create(SourceBlobs);
        for (var i = 1UL; i <= (ulong)transactions; i++)
        {
            var tid = firstTid + (i * TidStep);
            var extension = ExtensionPickle.Write(i % 2 == 0 ? [] : [new("number", (long)i), new("text", "é")]);
            writer.Begin(new FileTransaction(
                tid, i < 5 ? (byte)'p' : (byte)' ', Bytes("user"), Bytes($"number {i}"),
                i == 7 ? Bytes("strange") : extension));
            writer.Add(new FileRecord(0, Bytes($"root {i}"), 0));
            if (i % 10 == 3)
            {
                writer.Add(new FileRecord(1, Bytes("cZODB.blob\nBlob\n.N."), 0));
                Directory.CreateDirectory(Path.GetDirectoryName(blobs.PathOf(1, tid))!);
                File.WriteAllBytes(blobs.PathOf(1, tid), new byte[i * 30_000]);
            }
            writer.Add(i % 10 == 5
                ? new FileRecord(2, Bytes($"old {i - 2}"), tid - (2 * TidStep))
                : new FileRecord(2, Bytes($"old {i}"), 0));
            writer.Add(new FileRecord(3, i % 3 == 0 ? null : Bytes("x"), 0));
            for (var oid = 10UL; i == 20 && oid < 30; oid++)
            {
                writer.Add(new FileRecord(oid, new byte[oid * 10_000], 0));
            }
            writer.End();
        }
        writer.Flush();
    }

    private static IReadOnlyList<(string, long)> Files(string directory) =>
    [
        .. Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories)
            .Select(path => (Path.GetRelativePath(directory, path), new FileInfo(path).Length)).Order(),
    ];

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>The first read beyond a position waits, and then fails like a lost connection.</summary>
    private sealed class InterruptingFile(long at, Action wait) : MemoryStream
    {
        private bool _hasFailed;

        public override int Read(byte[] buffer, int offset, int count)
        {
            if (_hasFailed || Position + count < at)
            {
                return base.Read(buffer, offset, count);
            }
            _hasFailed = true;
            wait();
            throw new TransferInterruptedException("the connection is lost");
        }
    }

    /// <summary>Runs an action before its first write.</summary>
    private sealed class ObservedFile(Action action) : MemoryStream
    {
        private Action? _action = action;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Interlocked.Exchange(ref _action, null)?.Invoke();
            base.Write(buffer);
        }
    }
}

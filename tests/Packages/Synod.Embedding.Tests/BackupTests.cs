using System.IO.Pipelines;
using Synod.Client;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Paxos;

namespace Synod.Embedding.Tests;

/// <summary>
/// An application saves its keys and its own state machines, and restores them into an empty directory.
/// </summary>
[Trait("Category", "Slow")]
public sealed class BackupTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-backup-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_restored_node_has_its_keys_and_state_machines_also_after_a_restart()
    {
        using var backup = new MemoryStream(await SaveAsync());

        var summary = await SynodNode.RestoreAsync(backup, Options("new", "first", "second"));

        Assert.Equal(["keys", "first", "second"], summary.Stores.Select(store => store.Name));
        foreach (var expected in new[] { 7, 8 })
        {
            await using var node = await SynodNode.StartAsync(Options("new", "first", "second"));
            Assert.Equal("value", (await node.Keys.GetAsync("key"))!.Value.ToString());
            Assert.Equal(expected, await node.StateMachine<Counter>("first").ReadAsync(counter => counter.Total));
            (await node.StateMachine<Counter>("first").ExecuteAsync(Counter.Add(1))).EnsureDone();
            Assert.True(
                (await node.Keys.PutAsync("other", "")).EnsureDone().Revision > BackupFile.SkippedRevisionsDefault);
        }
    }

    [Fact]
    public async Task One_setting_restores_into_an_empty_directory_and_only_once()
    {
        var file = Path.Combine(_directory.FullName, "monday.backup");
        await File.WriteAllBytesAsync(file, await SaveAsync());
        var options = Options("new", "first", "second");
        options.RestoreFrom = file;
        foreach (var expected in new[] { 7, 8 })
        {
            await using var node = await SynodNode.StartAsync(options);
            Assert.Equal(expected, await node.StateMachine<Counter>("first").ReadAsync(counter => counter.Total));
            (await node.StateMachine<Counter>("first").ExecuteAsync(Counter.Add(1))).EnsureDone();
        }
        Directory.Delete(options.DataDirectory!, recursive: true);
        Assert.Contains("For a new cluster, delete that file", await RefusalAsync());
        options.RestoreFrom = file + ".missing";
        Assert.StartsWith("RestoreFrom: ", await RefusalAsync());
        (options.Discover, options.Secret) = ("127.0.0.1:1", Platform.Secret);
        Assert.Contains("NAME=FILE", await RefusalAsync());

        async Task<string> RefusalAsync() =>
            (await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(options))).Message;
    }

    [Fact]
    public async Task The_setting_neither_ignores_its_backup_nor_repeats_it_with_the_same_bump()
    {
        var options = Options("new", "first", "second");
        (options.RestoreFrom, options.RestoreSkippedRevisions) = (Path.Combine(_directory.FullName, "backup"), 5);
        await File.WriteAllBytesAsync(options.RestoreFrom, await SaveAsync());
        await (await SynodNode.StartAsync(options)).DisposeAsync();
        Directory.Delete(options.DataDirectory!, recursive: true);
        var repeated = await RefusalAsync();
        options.RestoreSkippedRevisions = 6;
        Directory.Delete(Directory.CreateDirectory(options.DataDirectory!).FullName, recursive: true);
        var stray = Directory.CreateDirectory(Path.Combine(options.DataDirectory!, ".snapshot"));
        var crowded = await RefusalAsync();

        Assert.Multiple(
            () => Assert.Contains("was restored for", repeated), () => Assert.Contains("is not empty", crowded));
        stray.Delete();
        Assert.Equal("", await RefusalAsync());

        async Task<string> RefusalAsync() => (await Record.ExceptionAsync(
            async () => await (await SynodNode.StartAsync(options)).DisposeAsync()))?.Message ?? "";
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_member_that_restores_again_after_it_has_lost_its_disk_and_its_note_is_refused(int lost)
    {
        var file = Path.Combine(_directory.FullName, "backup");
        await File.WriteAllBytesAsync(file, await SaveAsync());
        var urls = Enumerable.Range(0, 3).Select(static _ => $"http://127.0.0.1:{TestPorts.Take()}").ToList();
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        try
        {
            (await nodes[2].Keys.PutAsync("key", "later")).EnsureDone();
            for (var number = 0; number < lost; number++)
            {
                await nodes[number].DisposeAsync();
                Directory.Delete(Path.Combine(_directory.FullName, $"n{number}"), recursive: true);
            }
            File.Delete($"{file}.restored");

            var refusals = await Task.WhenAll(Enumerable.Range(0, lost)
                .Select(number => Assert.ThrowsAsync<NodeStartException>(() => StartAsync(number))));

            Assert.All(refusals, static each => Assert.Contains("another data directory on record", each.Message));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
        }

        Task<SynodNode> StartAsync(int number)
        {
            var options = Options($"n{number}", "first", "second");
            (options.Name, options.RestoreFrom, options.RequestTimeout) = ($"n{number}", file, TimeSpan.FromMinutes(1));
            options.HeartbeatInterval = TimeSpan.FromMilliseconds(20);
            urls.ForEach(url => options.Members[$"n{options.Members.Count}"] = url);
            return SynodNode.StartAsync(options);
        }
    }

    [Fact]
    public async Task A_start_deletes_what_a_crash_has_left_of_a_removed_state_machine()
    {
        await SaveAsync();
        var groups = Path.Combine(Options("old").DataDirectory!, "groups");
        Directory.Move(Path.Combine(groups, "second"), Path.Combine(groups, ".removed"));

        await using var node = await SynodNode.StartAsync(Options("old", "first").RemoveStateMachine("second"));

        Assert.False(Directory.Exists(Path.Combine(groups, ".removed")));
    }

    [Fact]
    public async Task A_restore_can_give_up_a_state_machine()
    {
        var options = Options("new", "first");
        await SynodNode.RestoreAsync(new MemoryStream(await SaveAsync()), options, without: ["second"]);
        await using var node = await SynodNode.StartAsync(options);

        Assert.Equal(7, await node.StateMachine<Counter>("first").ReadAsync(counter => counter.Total));
        Assert.Equal(["keys", "first"], (await node.BackupAsync(Stream.Null)).Stores.Select(store => store.Name));
    }

    [Fact]
    public async Task A_second_restore_of_one_backup_can_continue_above_the_first()
    {
        var (backup, revision) = (await SaveAsync(), 0L);
        foreach (var times in new[] { 1, 2 })
        {
            var options = Options($"new-{times}", "first", "second");
            await SynodNode.RestoreAsync(new MemoryStream(backup), options, times * BackupFile.SkippedRevisionsDefault);
            await using var node = await SynodNode.StartAsync(options);

            var next = (await node.Keys.PutAsync("other", "")).EnsureDone().Revision;

            Assert.True(next > revision);
            revision = next;
        }
    }

    [Fact]
    public async Task Revisions_grow_from_one_restore_to_the_next_without_a_bump()
    {
        var (backup, revision) = (await SaveAsync(), 0L);
        foreach (var directory in new[] { "monday", "sunday" })
        {
            await SynodNode.RestoreAsync(new MemoryStream(backup), Options(directory, "first", "second"));
            await using var node = await SynodNode.StartAsync(Options(directory, "first", "second"));

            var next = (await node.Keys.PutAsync("other", "")).EnsureDone().Revision;

            Assert.True(next > revision);
            revision = next;
        }
    }

    [Fact]
    public async Task The_example_of_the_manual_moves_a_key_through_a_file()
    {
        var (path, options) = (Path.Combine(_directory.FullName, "monday.backup"), Options("new"));
        await using var node = await SynodNode.StartAsync(Options("old"));
        (await node.Keys.PutAsync("key", "value")).EnsureDone();

        // page: backup
        await using (var file = File.Create(path))
        {
            await node.BackupAsync(file);
        }
        // On every fixed member, with an empty directory and before the start:
        await using var saved = File.OpenRead(path);
        await SynodNode.RestoreAsync(saved, options);
        // end of page

        await using var restored = await SynodNode.StartAsync(options);
        Assert.Equal("value", (await restored.Keys.GetAsync("key"))!.Value.ToString());
    }

    [Fact]
    public async Task Every_cut_and_every_changed_byte_is_refused_before_anything_is_written()
    {
        var whole = await SaveAsync();
        var options = Options("new", "first", "second");
        var copies = Enumerable.Range(0, whole.Length).SelectMany(at => new byte[][]
        {
            whole[..at], [.. whole[..at], (byte)(whole[at] ^ 0x10), .. whole[(at + 1)..]],
        });

        foreach (var copy in copies.Append([.. whole, 0]))
        {
            await Assert.ThrowsAsync<BackupException>(() => SynodNode.RestoreAsync(new MemoryStream(copy), options));
            Assert.False(Directory.Exists(options.DataDirectory));
        }
    }

    [Fact]
    public async Task A_restore_that_fails_while_it_writes_leaves_an_empty_directory()
    {
        var whole = await SaveAsync();
        var options = Options("new", "first", "second");

        await Assert.ThrowsAsync<BackupException>(() => SynodNode.RestoreAsync(new CutAfterSeek(whole), options));

        Assert.Empty(Directory.GetFileSystemEntries(options.DataDirectory!));
        await SynodNode.RestoreAsync(new MemoryStream(whole), options);
    }

    [Fact]
    public async Task No_node_starts_while_its_directory_is_being_restored()
    {
        var options = Options("new", "first", "second");
        var copy = Options("copy", "first", "second");
        var backup = new CutAfterSeek(await SaveAsync())
        {
            AtCut = () =>
            {
                Directory.CreateDirectory(copy.DataDirectory!);
                var files = Directory.GetFiles(options.DataDirectory!);
                foreach (var file in files.Where(file => !file.EndsWith("lock", StringComparison.OrdinalIgnoreCase)))
                {
                    File.Copy(file, Path.Combine(copy.DataDirectory!, Path.GetFileName(file)));
                }
            },
        };
        await Assert.ThrowsAsync<BackupException>(() => SynodNode.RestoreAsync(backup, options));

        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(copy));

        Assert.Contains("has not ended", refusal.Message);
    }

    [Fact]
    public async Task A_program_that_cannot_read_the_restored_state_does_not_start_empty()
    {
        await SynodNode.RestoreAsync(new MemoryStream(await SaveAsync()), Options("new"));
        var otherFormat = Options("new").AddStateMachine("first", _ => new Slices());

        var swapped = await Assert.ThrowsAsync<NodeStartException>(
            () => SynodNode.StartAsync(Options("new", "second", "first")));
        var unreadable = await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(otherFormat));

        Assert.Contains("second is number 1 now, but number 2", swapped.Message);
        Assert.Contains("the restored state in", unreadable.Message);
        await using var node = await SynodNode.StartAsync(Options("new", "first", "second"));
        Assert.Equal(7, await node.StateMachine<Counter>("first").ReadAsync(counter => counter.Total));
    }

    [Fact]
    public async Task Slices_of_any_length_come_back_as_they_were_written()
    {
        int[] lengths = [0, 1, 4 << 20, (4 << 20) - 8, 17 << 20, 0];
        using var backup = new MemoryStream();
        await using (var old = await SynodNode.StartAsync(
            Options("old").AddStateMachine("slices", _ => new Slices(lengths))))
        {
            await old.BackupAsync(backup);
        }
        backup.Position = 0;
        var options = Options("new").AddStateMachine("slices", _ => new Slices());

        await SynodNode.RestoreAsync(backup, options);

        await using var node = await SynodNode.StartAsync(options);
        Assert.Equal(lengths, await node.StateMachine<Slices>("slices").ReadAsync(machine => machine.Lengths));
    }

    [Fact]
    public async Task A_waiting_backup_blocks_no_writes_and_releases_its_cursor_when_it_is_cancelled()
    {
        var machine = new Slices(1 << 20, 1 << 20);
        await using var node = await SynodNode.StartAsync(Options("old").AddStateMachine("slices", _ => machine));
        using var cancel = new CancellationTokenSource();
        var waiting = node.BackupAsync(new Pipe().Writer.AsStream(), cancel.Token);
        await machine.Opened.Task.WaitAsync(Waiting.Deadline);

        (await node.StateMachine<Slices>("slices").ExecuteAsync(new byte[1])).EnsureDone();
        var second = await Assert.ThrowsAsync<BackupException>(() => node.BackupAsync(Stream.Null));
        await cancel.CancelAsync();

        Assert.Contains("is writing another backup", second.Message);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await machine.Closed.Task.WaitAsync(Waiting.Deadline);
        await node.BackupAsync(Stream.Null);
    }

    [Fact]
    public async Task A_state_machine_that_throws_fails_the_backup_and_its_file_says_so()
    {
        await using var node = await SynodNode.StartAsync(
            Options("old").AddStateMachine("slices", _ => new Slices(1, -1)));
        using var backup = new MemoryStream();

        await Assert.ThrowsAsync<BackupException>(() => node.BackupAsync(backup));

        backup.Position = 0;
        var refusal = await Assert.ThrowsAsync<BackupException>(() => SynodNode.VerifyBackupAsync(backup));
        Assert.Contains("the store slices cannot be read", refusal.Message);
    }

    private SynodNodeOptions Options(string directory, params string[] counters) => counters.Aggregate(
        new SynodNodeOptions { DataDirectory = Path.Combine(_directory.FullName, directory) },
        (options, name) => options.AddStateMachine<Counter>(name));

    private async Task<byte[]> SaveAsync()
    {
        await using var node = await SynodNode.StartAsync(Options("old", "first", "second"));
        (await node.Keys.PutAsync("key", "value")).EnsureDone();
        (await node.StateMachine<Counter>("first").ExecuteAsync(Counter.Add(7))).EnsureDone();
        using var backup = new MemoryStream();
        await node.BackupAsync(backup);
        return backup.ToArray();
    }

    /// <summary>A file that loses its last byte after it was verified.</summary>
    private sealed class CutAfterSeek(byte[] content) : MemoryStream([.. content])
    {
        private bool _isCut;

        public Action? AtCut { get; init; }

        public override long Position
        {
            get => base.Position;
            set
            {
                if (value < base.Position)
                {
                    _isCut = true;
                    SetLength(Length - 1);
                }
                base.Position = value;
            }
        }

        public override int Read(Span<byte> buffer)
        {
            if (_isCut && Position == Length)
            {
                AtCut?.Invoke();
            }
            return base.Read(buffer);
        }
    }

    /// <summary>Its state is the lengths of its slices. A negative one makes its cursor throw.</summary>
    private sealed class Slices(params int[] lengths) : IStateMachine, ISnapshotBuilder
    {
        public List<int> Lengths { get; } = [.. lengths];

        public TaskCompletionSource Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Slot DurableUpTo => Slot.Zero;

        public ulong EffectSum => (ulong)Lengths.Sum();

        public byte FormatVersion => 2;

        public long Taken => Lengths.Count;

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome) =>
            wantOutcome ? new Done() : null;

        public ISnapshotCursor OpenSnapshot()
        {
            Opened.TrySetResult();
            return new Cursor(this);
        }

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => formatVersion == 2 ? new Slices() : null;

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            Lengths.Add(slice.Length);
            return slice.Span.ContainsAnyExcept((byte)Taken) ? "wrong bytes" : null;
        }

        public IStateMachine? Finish() => this;

        private sealed class Done : Outcome;

        private sealed class Cursor(Slices machine) : ISnapshotCursor
        {
            public long Written { get; private set; }

            public bool WriteSlice(ByteWriter into, int bytesMax)
            {
                var length = machine.Lengths[(int)Written++];
                ArgumentOutOfRangeException.ThrowIfNegative(length);
                into.Take(length).Fill((byte)Written);
                return Written < machine.Lengths.Count;
            }

            public void Close() => machine.Closed.TrySetResult();
        }
    }
}

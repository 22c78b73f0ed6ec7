using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Journals;

namespace Synod.Storage.Tests;

/// <summary>Files of the real disk change under a running journal.</summary>
public sealed class RunningJournalTests : IJournalObserver, IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("synod-journal-");
    private readonly List<string> _damaged = [];
    private readonly LockedDirectory _files;
    private readonly FullDisk _disk;
    private readonly JournalMailboxes _mailboxes;
    private readonly Journal _journal;
    private Instant _now = new(1_000_000_000);
    private ulong _posted;
    private ulong _synced;
    private int _repairs;

    public RunningJournalTests()
    {
        var options = World.Tiny with { VerifyPauseMin = TimeSpan.FromMilliseconds(100), Observer = this };
        _files = new LockedDirectory(Path.Combine(_root.FullName, "data"));
        _disk = new FullDisk(_files.OpenDisk());
        _mailboxes = new JournalMailboxes(options, static () => { }, new Mailbox<JournalEvent>(1000, static () => { }));
        _journal = Journal.Open(_disk, options, new RecordingHost(), _mailboxes, static () => Thread.Yield());
        Write();
    }

    [Fact]
    public void A_segment_that_is_replaced_by_another_file_is_reported()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        var segment = PathOf(SegmentName.Of(1));
        File.Copy(segment, PathOf("copy"));
        Write();
        File.Move(PathOf("copy"), segment, overwrite: true);
        RunUntil(() => _damaged.Count > 0);
        Assert.Equal([SegmentName.Of(1)], _damaged);
    }

    [Fact]
    public void A_journal_stops_and_changes_no_file_when_another_node_has_taken_its_path()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }
        Directory.Move(_files.Path, _files.Path + "-moved");
        using var other = new LockedDirectory(_files.Path);
        RunUntil(() => _journal.Fault is not null);
        Assert.Contains("moved or replaced", _journal.Fault, StringComparison.Ordinal);
        Assert.Empty(other.OpenDisk().List());
    }

    [Fact]
    public void A_damaged_mark_on_a_full_disk_does_not_stop_the_journal()
    {
        Run(turns: 20);
        _disk.IsFull = true;
        using (var mark = File.Open(PathOf(SegmentName.MarkFile), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            mark.Write(Enumerable.Repeat((byte)1, MarkSector.FileBytes).ToArray());
        }
        RunUntil(() => _disk.Refused > 0);
        Run(turns: 100);
        Assert.Null(_journal.Fault);
        Write();
        Assert.Equal((1, 0), (_damaged.Count, _repairs));
        Assert.InRange(_disk.Refused, 1, 10);
        _disk.IsFull = false;
        RunUntil(() => _repairs == 1);
    }

    public void Dispose()
    {
        _files.Dispose();
        _root.Delete(recursive: true);
    }

    void IJournalObserver.Opened(ulong lastRecord) => _synced = lastRecord;

    void IJournalObserver.Synced(ulong upTo) => _synced = upTo;

    void IJournalObserver.Damaged(string file, string why) => _damaged.Add(file);

    void IJournalObserver.Repaired() => _repairs++;

    void IJournalObserver.SnapshotDamaged() => Assert.Fail("The journal has no snapshots.");

    private string PathOf(string name) => Path.Combine(_files.Path, name);

    private void Write()
    {
        var batch = _mailboxes.Rent();
        batch.Add(++_posted, 0, 1, 5, _posted, World.PayloadOf(_posted));
        Assert.True(_mailboxes.Batches.TryPost(batch));
        RunUntil(() => _synced == _posted);
    }

    private void Run(int turns) => RunUntil(() => turns-- == 0);

    private void RunUntil(Func<bool> condition)
    {
        for (var turn = 0; !condition(); turn++)
        {
            Assert.True(turn < 1000, "the condition does not become true");
            _journal.Turn(_now += TimeSpan.FromMilliseconds(20));
        }
    }

    /// <summary>Completes each request at once. While it is full, it cannot replace a file.</summary>
    private sealed class FullDisk(IDisk disk) : IDisk
    {
        private readonly Queue<DiskCompletion> _done = new();

        public bool IsFull { get; set; }

        public int Refused { get; private set; }

        public IReadOnlyList<string> List() => disk.List();

        public long LengthOf(string name) => disk.LengthOf(name);

        public int Read(string name, long offset, Span<byte> into) => disk.Read(name, offset, into);

        public void DropCache(string name) => disk.DropCache(name);

        public void Submit(in DiskRequest request)
        {
            if (IsFull && request.Operation == DiskOperation.ReplaceWhole)
            {
                Refused++;
                _done.Enqueue(new DiskCompletion(request.Id, "no space", OutOfSpace: true));
                return;
            }
            disk.Submit(request);
            DiskCompletion completion;
            while (!disk.TryTakeCompletion(out completion))
            {
                Thread.Yield();
            }
            _done.Enqueue(completion);
        }

        public bool TryTakeCompletion(out DiskCompletion completion) => _done.TryDequeue(out completion);
    }
}

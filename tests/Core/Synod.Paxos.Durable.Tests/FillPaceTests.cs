using Microsoft.Win32.SafeHandles;
using Synod.Storage.Disks;

namespace Synod.Paxos.Durable.Tests;

public sealed class FillPaceTests
{
    private const long SegmentBytes = 64 << 20;

    [Fact]
    public void A_journal_that_is_idle_or_waits_for_the_segment_gets_it_at_full_speed() =>
        Assert.Equal(FillPace.LargeStepBytes, FillPace.NextStep(SegmentBytes / 2, 1, FillPace.PauseMax, TimeSpan.Zero));

    [Fact]
    public void Zeros_that_are_ahead_of_a_busy_journal_pause_for_a_limited_time()
    {
        Assert.Equal(0, FillPace.NextStep(SegmentBytes / 2, 1, TimeSpan.Zero, TimeSpan.Zero));
        Assert.Equal(FillPace.SmallStepBytes, FillPace.NextStep(SegmentBytes / 2, 1, TimeSpan.Zero, FillPace.PauseMax));
    }

    [Theory]
    [InlineData(4 << 10, FillPace.SmallStepBytes)]
    [InlineData(64 << 10, FillPace.SmallStepBytes)]
    [InlineData(4 << 20, FillPace.LargeStepBytes)]
    public void The_segment_is_ready_before_a_busy_journal_has_written_half_as_much(int writeBytes, int largestStep)
    {
        var (filled, written, largest) = (0L, 0L, 0);
        while (filled < SegmentBytes)
        {
            var step = FillPace.NextStep(filled, written, TimeSpan.Zero, TimeSpan.Zero);
            filled += step;
            written += step == 0 ? writeBytes : 0;
            largest = Math.Max(largest, step);
        }
        Assert.InRange(written, SegmentBytes / 3, (SegmentBytes / 2) - 1);
        Assert.Equal(largestStep, largest);
    }

    [Fact]
    public void A_disk_with_a_busy_journal_fills_a_file_in_small_steps_without_gaps_and_syncs_each()
    {
        const long Length = SegmentBytes + 1;
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        try
        {
            using var disk = new BusyDisk(directory);
            disk.Submit(new DiskRequest(1, DiskOperation.CreateZeroFilled, "next", 0, default, Length));
            DiskCompletion done = default;
            Assert.True(SpinWait.SpinUntil(
                () => disk.TryTakeCompletion(out done) && done.Id == 1, TimeSpan.FromMinutes(2)));
            Assert.Null(done.Error);
            Assert.Equal(Length, disk.Steps.Sum());
            Assert.Contains(FillPace.SmallStepBytes, disk.Steps);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>Stores nothing. With each step of zeros, its journal writes as much as keeps the pace.</summary>
    private sealed class BusyDisk(string directory) : FileDisk(directory)
    {
        private readonly byte[] _records = new byte[FillPace.LargeStepBytes];
        private SafeFileHandle? _unsynced;
        private bool _hasGapOrUnsyncedStep;

        public List<int> Steps { get; } = [];

        internal override SafeFileHandle OpenFile(string path, bool create) =>
            File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite);

        internal override void Write(SafeFileHandle handle, ReadOnlySpan<byte> bytes, long offset, long unusedAfter)
        {
        }

        internal override void WriteAligned(SafeFileHandle handle, ReadOnlySpan<byte> zeros, long offset)
        {
            _hasGapOrUnsyncedStep |= offset != Steps.Sum() || _unsynced is not null;
            _unsynced = handle;
            Steps.Add(zeros.Length);
            Submit(new DiskRequest(
                2, DiskOperation.WriteAndSync, "current", 0, _records.AsMemory(0, (zeros.Length * 2 / 5) + 1), 0));
        }

        internal override void SyncData(SafeFileHandle handle) => _unsynced = handle == _unsynced ? null : _unsynced;

        internal override void SyncDirectory(string path)
        {
            if (_hasGapOrUnsyncedStep || _unsynced is not null)
            {
                throw new IOException("the file got its name with a gap, or with zeros that were not synced");
            }
        }
    }
}

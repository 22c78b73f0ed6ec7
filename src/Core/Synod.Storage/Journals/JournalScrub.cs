using System.Globalization;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Storage.Journals;

/// <summary>
/// Reads all that a restart would need, at the rate of <see cref="SnapshotScrub"/>. It finds damage while the host
/// still has its state in memory. The writer then replaces a damaged mark, and the trimmer a damaged segment.
/// </summary>
internal sealed class JournalScrub(IDisk disk, JournalOptions options, SegmentTrimmer trimmer, JournalWriter writer)
{
    /// <summary>The pause after a pass lasts at least this many times as long as the pass.</summary>
    private const int PausePerPass = 9;

    private RecordCursor? _cursor;
    private SegmentRange _segment;
    private ulong _doneUpTo;
    private ulong _lastOfPass;
    private bool _isRepairing;

    /// <summary>
    /// The planned time of the pass so far. With the real time, a disk that has stalled for an hour would stay
    /// unchecked for nine more.
    /// </summary>
    private TimeSpan _passTime;

    /// <summary>The instant of the next slice; null before the first turn.</summary>
    private Instant? _next;

    internal Instant NextTurn => writer.IsBusy ? Instant.Never : _next ?? Instant.Never;

    /// <summary>Verifies the next slice, if it is time. It waits until the writer has synced its records.</summary>
    internal void Turn(Instant now)
    {
        if (options.VerifyPauseMin is not { } pause || writer.IsBusy)
        {
            return;
        }
        if (_isRepairing && trimmer.Damaged == 0 && !writer.IsMarkDamaged)
        {
            _isRepairing = false;
            options.Observer?.Repaired();
        }
        if (now < (_next ??= now + pause))
        {
            return;
        }
        _next = now + SnapshotScrub.SliceEvery;
        try
        {
            if (_cursor is null)
            {
                BeginPass();
            }
            else if (_segment.Number != 0 && trimmer.NeededFrom(_segment.Number).Number == _segment.Number)
            {
                // A long record can exceed the slice.
                _next = now + (SnapshotScrub.SliceEvery * Math.Max(1, (double)ReadSlice() / SnapshotScrub.SliceBytes));
            }
            else if (!BeginSegment())
            {
                var rest = _passTime * PausePerPass;
                (_cursor, _next) = (null, now + (rest > pause ? rest : pause));
                return;
            }
            _passTime += _next.Value - now;
        }
        catch (IOException e) when (DiskErrors.IsOutOfDescriptors(e))
        {
            _segment = default; // No file is damaged. The next turn begins the segment again.
        }
        catch (IOException e)
        {
            Found(e.Message);
        }
    }

    private void BeginPass()
    {
        _cursor = new RecordCursor(new SegmentReader(disk), options.Salt);
        (_segment, _doneUpTo, _lastOfPass) = (default, trimmer.Damaged, trimmer.Current);
        _passTime = TimeSpan.Zero;
        if (writer.IsMarkDamaged)
        {
            return; // It is reported, and waits for disk space.
        }
        var bytes = new byte[MarkSector.FileBytes];
        var length = Exists(SegmentName.MarkFile) ? disk.Read(SegmentName.MarkFile, 0, bytes) : 0;
        if (MarkSector.Read(bytes.AsSpan(0, length), out var mark) != MarkCopies.Intact || mark != writer.Mark)
        {
            Found("it is missing, or lacks the last mark");
        }
    }

    private bool BeginSegment()
    {
        var next = trimmer.NeededFrom(_doneUpTo + 1);
        if (next.Number == 0 || next.Number > _lastOfPass)
        {
            return false;
        }
        _segment = next;
        var name = SegmentName.Of(next.Number);
        if (!Exists(name) || _cursor!.Open(name, next.Number) != RecordState.Intact)
        {
            Found("it is missing, or its first record does not match its checksum");
        }
        return true;
    }

    /// <returns>The bytes that were read.</returns>
    private long ReadSlice()
    {
        var from = _cursor!.Position;
        while (_cursor.Number < _segment.LastNumber && _cursor.Position - from < SnapshotScrub.SliceBytes)
        {
            if (_cursor.Next() != RecordState.Intact)
            {
                Found(string.Create(
                    CultureInfo.InvariantCulture,
                    $"the record at offset {_cursor.Position} does not match its checksum"));
                return _cursor.Position - from;
            }
        }
        if (_cursor.Number >= _segment.LastNumber)
        {
            (_doneUpTo, _segment) = (_segment.Number, default);
        }
        return _cursor.Position - from;
    }

    /// <summary>An open handle still reads a deleted file, and a cache hides damage of the medium.</summary>
    private bool Exists(string name)
    {
        var exists = disk.List().Contains(name);
        if (exists)
        {
            disk.DropCache(name);
        }
        return exists;
    }

    /// <summary>The current segment is damaged; without one, the mark is.</summary>
    private void Found(string why)
    {
        _isRepairing = true;
        options.Observer?.Damaged(_segment.Number == 0 ? SegmentName.MarkFile : SegmentName.Of(_segment.Number), why);
        if (_segment.Number == 0)
        {
            writer.IsMarkDamaged = true;
            return;
        }
        trimmer.Damaged = _segment.Number;
        (_doneUpTo, _segment) = (_segment.Number, default);
    }
}

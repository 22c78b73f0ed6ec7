using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Storage.Journals;

/// <summary>The content of a segment, as far as trimming needs it.</summary>
/// <param name="Number">The number of the segment.</param>
/// <param name="LastNumber">The number of its last valid record. The next segment continues after it.</param>
/// <param name="HighestKey">The highest key of its records.</param>
internal readonly record struct SegmentRange(ulong Number, ulong LastNumber, ulong HighestKey);

/// <summary>
/// Deletes old segments, the oldest first. A segment is needed while it contains a key that the host has not trimmed.
/// Each opening contains the number of the oldest needed record. Segments before that record are deleted only after the
/// opening and a mark with its segment are synced.
/// </summary>
/// <remarks>
/// So after any crash the newest synced opening says where the journal starts, and no segment after that is missing.
/// The carry of the opening contains the promises of the deleted segments.
/// </remarks>
internal sealed class SegmentTrimmer
{
    private static readonly TimeSpan DeletePollEvery = TimeSpan.FromMilliseconds(1);

    private readonly IDisk _disk;
    private readonly TimeSpan _retryEvery;
    private readonly List<SegmentRange> _older;
    private SegmentRange _current;
    private ulong _unneededUpTo;
    private ulong _durableOldest;
    private ulong _deleteId;
    private Instant _retryAt = new(long.MinValue);

    internal SegmentTrimmer(
        IDisk disk, TimeSpan retryEvery, IEnumerable<SegmentRange> older, in SegmentRange current, ulong oldestNeeded)
    {
        _disk = disk;
        _retryEvery = retryEvery;
        _older = [.. older];
        _current = current;
        OldestNeeded = oldestNeeded;
        _durableOldest = oldestNeeded;
    }

    /// <summary>The number of the oldest needed record, for the next opening.</summary>
    internal ulong OldestNeeded { get; private set; }

    /// <summary>The number of segments, including the current one.</summary>
    internal int Segments => _older.Count + 1;

    /// <summary>The number of deleted segments.</summary>
    internal long Removed { get; private set; }

    /// <summary>The number of the current segment.</summary>
    internal ulong Current => _current.Number;

    /// <summary>The newest damaged segment, until it is deleted; otherwise 0.</summary>
    internal ulong Damaged { get; set; }

    /// <summary>The key that the host must trim, so that no damaged segment is needed; 0 if there is none.</summary>
    internal ulong DamagedUpToKey
    {
        get
        {
            var key = 1UL; // Segments without keys are kept too, until the host trims any key.
            for (var i = 0; i < _older.Count && _older[i].Number <= Damaged; i++)
            {
                key = Math.Max(key, _older[i].HighestKey);
                if (_older[i].Number == Damaged && _older[i].LastNumber >= OldestNeeded)
                {
                    return key;
                }
            }
            return 0;
        }
    }

    /// <summary>
    /// Whether a repair needs a new segment now. The first one ends the growth of a damaged segment. The opening of the
    /// second one says that the damaged segment is not needed.
    /// </summary>
    internal bool NeedsOpening => Damaged == Current || (DamagedUpToKey is > 0 and var key && key <= _unneededUpTo);

    /// <summary>The first segment from this number on that a recovery would read, or the default.</summary>
    internal SegmentRange NeededFrom(ulong number) => _older.Where(range => range.LastNumber >= _durableOldest)
        .Append(_current).FirstOrDefault(range => range.Number >= number);

    /// <summary>
    /// Marks all keys up to <paramref name="upToKey"/> as not needed. Until the first call all segments are kept, also
    /// those without keys.
    /// </summary>
    internal void Trim(ulong upToKey) => _unneededUpTo = Math.Max(_unneededUpTo, upToKey);

    /// <summary>Called for each write to the current segment.</summary>
    internal void Wrote(ulong lastNumber, ulong highestKey) => _current = _current with
    {
        LastNumber = Math.Max(_current.LastNumber, lastNumber),
        HighestKey = Math.Max(_current.HighestKey, highestKey),
    };

    /// <summary>
    /// Starts a new current segment, and updates <see cref="OldestNeeded"/> for its opening.
    /// </summary>
    internal void Enter(ulong segment)
    {
        _older.Add(_current);
        foreach (var range in _older)
        {
            if (_unneededUpTo == 0 || range.HighestKey > _unneededUpTo)
            {
                break;
            }
            OldestNeeded = Math.Max(OldestNeeded, range.LastNumber + 1);
        }
        _current = new SegmentRange(segment, _current.LastNumber, 0);
    }

    /// <summary>
    /// Called when a mark with this segment is synced. From now on recovery would detect the loss of the segment.
    /// </summary>
    internal void OpeningIsSafe(ulong segment)
    {
        if (segment == _current.Number)
        {
            _durableOldest = OldestNeeded;
        }
    }

    /// <summary>Starts to delete the oldest segment, if it is not needed.</summary>
    internal void Turn(Instant now, ref ulong lastRequestId)
    {
        if (_deleteId == 0 && now >= _retryAt && HasSurplus)
        {
            _deleteId = ++lastRequestId;
            _disk.Submit(new DiskRequest(
                _deleteId, DiskOperation.Delete, SegmentName.Of(_older[0].Number), 0, default, 0));
        }
    }

    internal bool Owns(in DiskCompletion completion) => _deleteId != 0 && completion.Id == _deleteId;

    /// <summary>Processes the completion of a deletion. A failed one is retried, because it only costs space.</summary>
    internal void Complete(in DiskCompletion completion, Instant now)
    {
        Check.That(Owns(completion));
        _deleteId = 0;
        if (completion.Error is null)
        {
            Damaged = _older[0].Number == Damaged ? 0 : Damaged;
            _older.RemoveAt(0);
            Removed++;
        }
        else
        {
            _retryAt = now + _retryEvery;
        }
    }

    /// <summary>The instant of the next turn.</summary>
    internal Instant NextTurn(Instant now) =>
        _deleteId != 0 ? now + DeletePollEvery : HasSurplus ? _retryAt : Instant.Never;

    private bool HasSurplus => _older.Count > 0 && _older[0].LastNumber < _durableOldest;
}

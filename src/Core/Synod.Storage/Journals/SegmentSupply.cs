using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Recovery;

namespace Synod.Storage.Journals;

/// <summary>
/// Provides the segments of the journal. It creates the next segment when the current one is half full. So a full disk
/// is detected before a write needs the space, and causes an alarm instead of a fault.
/// </summary>
internal sealed class SegmentSupply
{
    private static readonly TimeSpan CreationPollEvery = TimeSpan.FromMilliseconds(1);

    private enum Next
    {
        None,
        Creating,
        Ready,
    }

    private readonly JournalOptions _options;
    private readonly IDisk _disk;
    private SegmentPlace _spare;
    private Next _next;
    private ulong _highest;
    private ulong _requestId;
    private Instant _retryAt = new(long.MinValue);
    private volatile string? _noSpace;

    internal SegmentSupply(IDisk disk, JournalOptions options, RecoveredJournal recovered)
    {
        _disk = disk;
        _options = options;
        _spare = recovered.Spare;
        _next = _spare.Number > 0 ? Next.Ready : Next.None;
        _highest = recovered.HighestSegment;
        Current = recovered.Current;
        CurrentName = SegmentName.Of(Current.Number);
    }

    /// <summary>The position of the next write.</summary>
    internal SegmentPlace Current { get; private set; }

    /// <summary>The file name of the current segment.</summary>
    internal string CurrentName { get; private set; }

    internal bool NextIsReady => _next == Next.Ready;

    /// <summary>Why the next segment cannot be created at present, or null.</summary>
    internal string? NoSpace => _noSpace;

    /// <summary>Starts to create the next segment, if it is time.</summary>
    internal void Turn(Instant now, bool urgent, ref ulong lastRequestId)
    {
        if (_next == Next.None && now >= _retryAt && (urgent || Current.Position >= Current.Length / 2))
        {
            _requestId = ++lastRequestId;
            _next = Next.Creating;
            _highest = Math.Max(_highest, Current.Number);
            _disk.Submit(new DiskRequest(
                _requestId, DiskOperation.CreateZeroFilled, SegmentName.Of(_highest + 1), 0, default,
                _options.SegmentBytes));
        }
    }

    internal bool Owns(in DiskCompletion completion) => _next == Next.Creating && completion.Id == _requestId;

    /// <summary>Processes the completion of a creation.</summary>
    /// <returns>The error, if it is a fault of the journal; otherwise null.</returns>
    internal string? Complete(in DiskCompletion completion, Instant now)
    {
        Check.That(Owns(completion));
        if (completion.Error is null)
        {
            _spare = new SegmentPlace(++_highest, _options.SegmentBytes, 0, _options.AlignmentBytes);
            _next = Next.Ready;
            _noSpace = null;
            return null;
        }
        _next = Next.None;
        if (!completion.OutOfSpace)
        {
            return completion.Error;
        }
        _retryAt = now + _options.SpaceRetryEvery;
        _noSpace = completion.Error;
        return null;
    }

    /// <summary>Makes the next segment the current one.</summary>
    internal void Enter()
    {
        Check.That(_next == Next.Ready);
        Current = _spare;
        CurrentName = SegmentName.Of(Current.Number);
        _spare = default;
        _next = Next.None;
    }

    /// <summary>Moves the position of the next write.</summary>
    internal void Advance(int bytes)
    {
        Check.That(bytes <= Current.Room);
        Current = Current with { Position = Current.Position + bytes };
    }

    /// <summary>The instant of the next turn.</summary>
    internal Instant NextTurn(Instant now) => _next switch
    {
        Next.Creating => now + CreationPollEvery,
        Next.None when _noSpace is not null => _retryAt,
        _ => Instant.Never,
    };
}

using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Paxos;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Takes snapshots of this node's state on the apply actor. After a number of decrees it opens a cursor, and reads it
/// in slices between batches, as fast as the disk stores them. All nodes open the cursor at the same slots, unless the
/// previous snapshot is still being written.
/// </summary>
internal sealed class SnapshotTaker(
    NodeOptions options, SnapshotBoard board, Mailbox<SnapshotPiece> files, SnapshotFile newest, long bytesSinceNewest)
{
    /// <summary>For a peer that catches up, the journal may grow to this many times the size of the copy.</summary>
    private const int JournalPerCopyMax = 2;

    /// <summary>A new member needs a round trip for each configuration since the last snapshot.</summary>
    private const ulong EveryConfigurations = 64;

    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// The least time before a snapshot whose only purpose is to free disk space. Such snapshots shorten the journal,
    /// which members need that are behind.
    /// </summary>
    private static readonly TimeSpan ReleaseAfter = TimeSpan.FromSeconds(30);

    private StateCursor? _cursor;
    private StateInstaller? _trial;
    private bool _wasTried = !options.Snapshots.TriesFirst;
    private Slot _lookedAt = newest.Slot;
    private ulong? _lookedAtConfiguration;
    private long _lastBytes = newest.Bytes;
    private long _bytesSince = bytesSinceNewest;
    private Slot _waitsFor;
    private SnapshotPiece _unposted;
    private long _offset;
    private long _bytesBefore;
    private long _lastOmitted = newest.OmittedBytes ?? 0;
    private long _omitted;
    private Slot _lastSlot = newest.Slot;
    private Instant _releaseAt = Instant.Never;
    private ValueRetention? _retention;

    /// <summary>Whether the last snapshot contains all its values, as those of peers and of the release do.</summary>
    private bool _isLastWhole = newest is { Bytes: > 0, OmittedBytes: null };

    /// <summary>Whether a kept snapshot contains many values that are now in files too.</summary>
    private bool _keepsValuesTwice;

    /// <summary>A decree was applied.</summary>
    /// <param name="state">The state after the decree.</param>
    /// <param name="bytes">The bytes of the decree.</param>
    public void Applied(ReplicatedState state, int bytes)
    {
        _bytesSince += bytes;
        var every = options.Snapshots.EveryDecrees;
        var configuration = state.Configuration?.Number ?? 1;
        var isDue = state.AppliedUpTo.Number / every > _lookedAt.Number / every
            || configuration / EveryConfigurations > (_lookedAtConfiguration ??= configuration) / EveryConfigurations
            || _bytesSince >= options.Snapshots.FlushEveryBytes;
        if (IsTaking || !state.FitsIntoSnapshot || !isDue)
        {
            return;
        }
        (_lookedAt, _lookedAtConfiguration) = (state.AppliedUpTo, configuration);
        // While a peer catches up from a copy, a flush would trim the decrees that the peer needs next.
        var factor = state.Stored is null ? options.Snapshots.JournalPerSnapshotMin
            : board.Copy.IsInUse ? JournalPerCopyMax
            : 0;
        if (_bytesSince >= (_lastBytes + (board.Copy.IsInUse ? _lastOmitted : 0)) * factor
            || (state.Stored is null && _lastBytes + _lastOmitted <= options.Snapshots.SmallBytesMax))
        {
            Begin(state);
        }
    }

    private bool IsTaking => _cursor is not null || _waitsFor != Slot.Zero;

    private void Begin(ReplicatedState state)
    {
        board.IsOwnWanted = false;
        var isWhole = state.Stored is null || board.Copy.IsWanted;
        if (state.Stored is { } stored)
        {
            stored.Flush(state.AppliedUpTo);
            board.Copy.Begun = isWhole ? state.AppliedUpTo : Slot.Zero;
        }
        if (state.Stored is not null || board.OwnEnded >= state.AppliedUpTo)
        {
            // The last snapshot can have the same slot, and its end must not count for this one.
            (board.OwnDurable, board.OwnEnded) = (Slot.Zero, Slot.Zero);
        }
        _keepsValuesTwice =
            _isLastWhole && state.Filed is { } filed && filed.BytesFiledSinceSnapshot >= filed.SnapshotAfterBytes;
        _cursor = state.OpenCursor(options.ClusterId, state.Configuration!, isWhole, board.Members.HasValueFormat);
        _retention = _cursor.ValueFiles.Any() ? state.Filed!.Files!.Retention : null;
        _retention?.Begin(_cursor.Slot, _cursor.ValueFiles);
        state.Filed?.SnapshotBegun();
        (_lastSlot, _isLastWhole, _releaseAt) = (_cursor.Slot, _retention is null, Instant.Never);
        _trial = _wasTried || state.Stored is not null ? null : new StateInstaller(state.Machine) { IsLocal = true };
        (_offset, _bytesBefore, _bytesSince) = (0, _bytesSince, 0);
    }

    /// <summary>
    /// Begins a new snapshot if a stored one is damaged, even on an idle node, because otherwise its next start could
    /// find no snapshot. Then posts one slice, if the disk has room for it.
    /// </summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, ReplicatedState state)
    {
        if (_waitsFor != Slot.Zero && board.OwnEnded >= _waitsFor)
        {
            End(board.OwnDurable >= _waitsFor);
        }
        var isWanted = (board.IsOwnWanted && state.AppliedUpTo > board.NewestSound)
            || (board.Copy.IsWanted && state.AppliedUpTo > Slot.Zero) || IsWantedForValues(now, state);
        if (!IsTaking && state.FitsIntoSnapshot && isWanted)
        {
            Begin(state);
        }
        if (_cursor is not null)
        {
            if (_unposted.Slot == Slot.Zero)
            {
                if (NextSlice(_cursor) is not { } bytes)
                {
                    return Instant.Never;
                }
                Try(bytes);
                _unposted = new SnapshotPiece(
                    SnapshotOrigin.Own, _cursor.Slot, _offset, bytes,
                    _cursor.IsAtEnd ? SnapshotStep.Last : SnapshotStep.Piece)
                {
                    OmittedBytes = _cursor.OmittedBytes,
                };
                _omitted = _cursor.OmittedBytes ?? 0;
                _offset += bytes.Length;
            }
            if (!files.TryPost(_unposted))
            {
                return now + RoomTick;
            }
            _unposted = default;
            _waitsFor = _cursor.Slot;
            _cursor = _cursor.IsAtEnd ? null : _cursor;
        }
        return _cursor is not null ? now : Instant.Never;
    }

    /// <returns>Null if the snapshot has failed, because it must contain a value that is damaged.</returns>
    private byte[]? NextSlice(StateCursor cursor)
    {
        try
        {
            return cursor.Next(options.Snapshots.SliceBytes);
        }
        catch (DamagedValueException)
        {
            files.TryPost(new SnapshotPiece(SnapshotOrigin.Own, cursor.Slot, 0, default, SnapshotStep.Drop));
            End(isDurable: false);
            board.IsOwnWanted |= board.Members.HasValueFormat; // The next one only names that value.
            return null;
        }
    }

    /// <summary>Whether a snapshot would shorten the next start, or let files be deleted.</summary>
    private bool IsWantedForValues(Instant now, ReplicatedState state)
    {
        if (state.Filed is not { Files: { } values } filed)
        {
            return false;
        }

        board.Members.WantsValueFormat |= filed.NeedsValueFormat;
        if (!board.Members.HasValueFormat || IsTaking)
        {
            return false;
        }

        // A peer that fetches the snapshot needs the journal after it.
        if (board.Copy.IsInUse && _bytesSince < (_lastBytes + _lastOmitted) * JournalPerCopyMax)
        {
            return false;
        }

        _releaseAt = Instant.Min(_releaseAt, now + ReleaseAfter);
        var bytes = filed.SnapshotAfterBytes;
        return filed.BytesFiledSinceSnapshot >= bytes
            || (now >= _releaseAt && state.AppliedUpTo > _lastSlot
                && (_keepsValuesTwice || values.RetainsSuspect || values.RetainedBytes >= bytes));
    }

    /// <summary>Builds a second state from the snapshot while it is written.</summary>
    private void Try(byte[] bytes)
    {
        if (_trial is null)
        {
            return;
        }
        _trial.Take(bytes);
        if (_trial.Error is { } error)
        {
            throw new InvalidOperationException(
                $"The state machine cannot read its own snapshot: {error}. The snapshot is not used, and the journal keeps "
                + "all commands. Correct the state machine and start the node again.");
        }
        if (_trial.IsComplete)
        {
            _wasTried = true;
            DiscardTrial();
        }
    }

    private void DiscardTrial()
    {
        _trial?.Discard();
        _trial = null;
    }

    // The decrees of a failed snapshot still count for the next one. Otherwise a disk that was full for a moment would
    // delay the next snapshot, and the journal could not be trimmed.
    private void End(bool isDurable)
    {
        if (isDurable)
        {
            (_lastBytes, _lastOmitted) = (_offset, _omitted);
        }
        else
        {
            _bytesSince += _bytesBefore;
        }
        GiveUp(); // The disk may have failed before the cursor was read to its end.
    }

    /// <summary>Abandons the snapshot that is being written, for example because the state was replaced.</summary>
    public void GiveUp()
    {
        _waitsFor = Slot.Zero;
        _retention?.End();
        DiscardTrial();
        _cursor?.Close();
        _cursor = null;
        _unposted = default;
    }

    /// <summary>A snapshot of this slot exists. The next one is due an interval later.</summary>
    public void Skip(Slot slot)
    {
        (_lookedAt, _lastSlot, _isLastWhole) = (Slot.Max(_lookedAt, slot), slot, true);
        (_bytesSince, _lookedAtConfiguration) = (0, null);
    }
}

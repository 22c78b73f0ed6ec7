using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Paxos;
using Synod.Storage.Snapshots;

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

    /// <summary>The least time between two snapshots after a repair, because the disk may refuse each.</summary>
    private static readonly TimeSpan ReplaceEvery = TimeSpan.FromSeconds(10);

    /// <summary>Null between two snapshots.</summary>
    private RunningSnapshot? _running;
    private bool _wasTried = !options.Snapshots.TriesFirst;
    private Instant _replaceAt;

    // Where the log was when a snapshot was last due.
    private Slot _lookedAt = newest.Slot;
    private ulong? _lookedAtConfiguration;

    // The size of the last durable snapshot.
    private long _lastBytes = newest.Bytes;
    private long _lastOmitted = newest.OmittedBytes ?? 0;

    // These count from the beginning of the last snapshot.
    private Slot _lastSlot = newest.Slot;
    private long _bytesSince = bytesSinceNewest;
    private Instant _releaseAt = Instant.Never;

    /// <summary>Whether the last snapshot contains all its values, as those of peers and of format 4 do.</summary>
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
        // The next snapshot trims the journal up to the last one. A receiver that lacks it would have to begin again.
        var isJournalNeeded = state.Stored is null ? board.Receivers.AnyLacks(_lastSlot) : board.Copy.IsInUse;
        if (isJournalNeeded && IsJournalCheaperThanCopy)
        {
            return;
        }
        var lastBytes = _lastBytes + (board.Copy.IsInUse ? _lastOmitted : 0);
        if (state.Stored is not null || _bytesSince >= lastBytes * options.Snapshots.JournalPerSnapshotMin
            || _lastBytes + _lastOmitted <= options.Snapshots.SmallBytesMax)
        {
            Begin(state);
        }
    }

    private bool IsTaking => _running is not null;

    private bool IsJournalCheaperThanCopy => _bytesSince < (_lastBytes + _lastOmitted) * JournalPerCopyMax;

    private void Begin(ReplicatedState state)
    {
        Check.That(!IsTaking);
        board.IsOwnWanted = false;
        var isWhole = state.Stored is null || board.Copy.IsWanted;
        if (state.Stored is { } stored)
        {
            stored.Flush(state.MachineUpTo);
            board.Copy.Begun = isWhole ? state.AppliedUpTo : Slot.Zero;
        }
        if (state.Stored is not null || board.OwnEnded >= state.AppliedUpTo)
        {
            // The last snapshot can have the same slot, and its end must not count for this one.
            (board.OwnDurable, board.OwnEnded) = (Slot.Zero, Slot.Zero);
        }
        _keepsValuesTwice =
            _isLastWhole && state.Filed is { } filed && filed.BytesFiledSinceSnapshot >= filed.SnapshotAfterBytes;
        var cursor = state.OpenCursor(options.ClusterId, state.Configuration!, isWhole, isLocal: true);
        var retention = cursor.ValueFiles.Any() ? state.Filed!.Files!.Retention : null;
        retention?.Begin(cursor.Slot, cursor.ValueFiles);
        state.Filed?.Files?.NamedDamage.Update(); // The core can offer the snapshot as soon as it is durable.
        state.Filed?.SnapshotBegun();
        var trial = _wasTried || state.Stored is not null ? null : new StateInstaller(state.Machine) { IsLocal = true };
        _running = new RunningSnapshot(cursor, files, retention, trial) { DecreeBytes = _bytesSince };
        _lastSlot = cursor.Slot;
        _bytesSince = 0;
        _releaseAt = Instant.Never;
        _isLastWhole = retention is null;
    }

    /// <summary>
    /// Begins a new snapshot if a stored one is damaged, even on an idle node, because otherwise its next start could
    /// find no snapshot. Then posts one slice, if the disk has room for it.
    /// </summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, ReplicatedState state)
    {
        var damage = state.Filed?.Files?.NamedDamage;
        if (_running is { HasPosted: true } posted && board.OwnEnded >= posted.Slot)
        {
            var isDurable = board.OwnDurable >= posted.Slot;
            End(posted, isDurable);
            if (isDurable)
            {
                damage?.SnapshotTaken(posted.Slot, posted.ValueFiles);
            }
        }
        // A peer that has got past the damage needs its snapshot, and the journal after it.
        var mayReplace = now >= _replaceAt && (!board.Copy.IsInUse || board.IsOfferWithheld);
        if (!IsTaking && state.FitsIntoSnapshot && damage is { EndsWithNextSnapshot: true } && mayReplace)
        {
            // It waits for no new slot, because the next decree may need the peer that waits for this snapshot.
            _replaceAt = now + ReplaceEvery;
            Begin(state);
        }
        var isWanted = (board.IsOwnWanted && state.AppliedUpTo > board.NewestSound) || IsWantedForValues(now, state);
        if (!IsTaking && ((isWanted && state.FitsIntoSnapshot) || IsCopyDue(state)))
        {
            Begin(state);
        }
        return _running is { HasPostedAll: false } running ? PostSlice(now, running) : Instant.Never;
    }

    /// <summary>The last release cannot read the copy of a state that is ahead.</summary>
    private bool IsCopyDue(ReplicatedState state) =>
        board.Copy.IsWanted && state.AppliedUpTo > Slot.Zero && state.FitsIntoCopyForPeer
        && (!state.IsAhead || board.Members.Gate is { IsOpen: true } or { IsInUse: false });

    private Instant PostSlice(Instant now, RunningSnapshot running)
    {
        if (!running.TryRead(options.Snapshots.SliceBytes))
        {
            End(running, isDurable: false);
            board.IsOwnWanted = true; // The next one only names the damaged value.
            return Instant.Never;
        }
        _wasTried |= running.HasPassedTrial;
        if (!running.TryPost())
        {
            return now + RoomTick;
        }
        return running.HasPostedAll ? Instant.Never : now;
    }

    /// <summary>Whether a snapshot would shorten the next start, or let files be deleted.</summary>
    private bool IsWantedForValues(Instant now, ReplicatedState state)
    {
        if (state.Filed is not { Files: { } values } filed || IsTaking)
        {
            return false;
        }

        // A peer that fetches the snapshot needs the journal after it.
        if (board.Copy.IsInUse && IsJournalCheaperThanCopy)
        {
            return false;
        }

        _releaseAt = Instant.Min(_releaseAt, now + ReleaseAfter);
        var bytes = filed.SnapshotAfterBytes;
        return filed.BytesFiledSinceSnapshot >= bytes
            || (now >= _releaseAt && state.AppliedUpTo > _lastSlot
                && (_keepsValuesTwice || values.RetainsSuspect || values.RetainedBytes >= bytes));
    }

    // The decrees of a failed snapshot still count for the next one. Otherwise a disk that was full for a moment would
    // delay the next snapshot, and the journal could not be trimmed.
    private void End(RunningSnapshot ended, bool isDurable)
    {
        if (isDurable)
        {
            _lastBytes = ended.Bytes;
            _lastOmitted = ended.OmittedBytes;
        }
        else
        {
            _bytesSince += ended.DecreeBytes;
        }
        GiveUp(); // The disk may have failed before the cursor was read to its end.
    }

    /// <summary>Abandons the snapshot that is being written, for example because the state was replaced.</summary>
    public void GiveUp()
    {
        _running?.Close();
        _running = null;
    }

    /// <summary>A snapshot of this slot exists. The next one is due an interval later.</summary>
    public void Skip(Slot slot)
    {
        (_lookedAt, _lastSlot, _isLastWhole) = (Slot.Max(_lookedAt, slot), slot, true);
        (_bytesSince, _lookedAtConfiguration) = (0, null);
    }
}

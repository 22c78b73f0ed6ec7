using Synod.Engine.Requests;
using Synod.KeyValue.Reads;
using Synod.Paxos;

namespace Synod.KeyValue.Watches;

/// <summary>Why the hub ended a watcher.</summary>
internal enum WatchEnding
{
    /// <summary>The next events of the watcher were compacted.</summary>
    Compacted,

    /// <summary>The watcher accepted no events for too long.</summary>
    TooSlow,

    /// <summary>The node has its maximum number of watchers.</summary>
    TooMany,

    /// <summary>
    /// The node stops, or a damaged value holds up the watcher's stream. Events that were not sent must be dropped,
    /// because their revision can be incomplete. The client continues on a new stream.
    /// </summary>
    Stopped,

    /// <summary>The client may not read the keys.</summary>
    NotAllowed,

    /// <summary>Like <see cref="Stopped"/>, but the value is lost, so a new stream would end here too.</summary>
    ValueLost,
}

/// <summary>
/// A watcher. An API derives its own class. Events arrive in the order of revisions, without gaps or repetitions. Each
/// revision is complete: <see cref="Take"/> is called for each event, and then <see cref="Send"/>. The apply actor
/// makes all calls, so they must be short and must not block or throw.
/// </summary>
/// <param name="stream">The stream of the watcher.</param>
/// <param name="range">The keys to watch. It must not be empty.</param>
/// <param name="startRevision">The first revision to watch; 0 for the next one.</param>
/// <param name="wantsProgress">Whether to send progress reports from time to time.</param>
internal abstract class Watcher(WatchStream stream, WatchRange range, long startRevision, bool wantsProgress)
{
    /// <summary>The stream of the watcher.</summary>
    public WatchStream Stream { get; } = stream;

    /// <summary>The keys to watch.</summary>
    public WatchRange Range { get; } = range;

    /// <summary>The first revision to watch, or 0.</summary>
    public long StartRevision { get; } = startRevision;

    /// <summary>Whether to send progress reports from time to time.</summary>
    public bool WantsProgress { get; } = wantsProgress;

    /// <summary>Whether the watcher accepts more events now. It is checked before each revision.</summary>
    public abstract bool HasRoom { get; }

    /// <summary>
    /// Whether the watcher had no room for the last event and has dropped the events of that revision. It gets the
    /// complete revision again when it has room.
    /// </summary>
    public virtual bool HasDroppedRevision => false;

    /// <summary>
    /// Whether the watcher waits only for room that other watchers use, because its client has read everything. Such a
    /// watcher is not cancelled for being too slow.
    /// </summary>
    public virtual bool IsWaitingForOthers => false;

    /// <summary>
    /// Called first, when the watcher is created. <paramref name="revision"/> is the current revision of the store.
    /// </summary>
    public abstract void Created(long revision);

    /// <summary>Receives one event in the range of the watcher.</summary>
    public abstract void Take(in EventView e);

    /// <summary>
    /// Sends the received events. The watcher has received all events up to <paramref name="revision"/>.
    /// </summary>
    public abstract void Send(long revision);

    /// <summary>Reports that there are no further events up to <paramref name="revision"/>.</summary>
    public abstract void Progress(long revision);

    /// <summary>Called when the hub ends the watcher.</summary>
    /// <param name="ending">The reason.</param>
    /// <param name="compactedRevision">The lowest revision that can still be watched.</param>
    public abstract void End(WatchEnding ending, long compactedRevision);

    /// <summary>
    /// Called instead of <see cref="Created"/> if the client may not read the keys, or later when it loses this right.
    /// The watcher gets no further calls.
    /// </summary>
    public virtual void Refused(Failure failure) => End(WatchEnding.NotAllowed, 0);

    /// <summary>The first revision that the watcher has not received, if it is behind or starts later.</summary>
    internal long Next { get; set; }

    /// <summary>The position of <see cref="Next"/> in the history, if known.</summary>
    internal EventPosition? Position { get; set; }

    /// <summary>The position from which the next <see cref="RevisionSearch"/> may run.</summary>
    internal EventPosition SearchAt { get; set; }

    internal WatcherState State { get; set; }

    /// <summary>Whether the watcher has received events in this run, so that <see cref="Send"/> must follow.</summary>
    internal bool IsInRun { get; set; }

    /// <summary>The last revision for which the watcher had room.</summary>
    internal long RoomFor { get; set; }

    internal int PlaceInStream { get; set; }

    internal int PlaceInHub { get; set; }

    /// <summary>The place among the watchers of the same single key.</summary>
    internal int PlaceInIndex { get; set; }

    /// <summary>Whether the <see cref="WatcherIndex"/> finds the watcher.</summary>
    internal bool IsIndexed { get; set; }

    /// <summary>Whether the index has an entry for its range. The entry can outlast <see cref="IsIndexed"/>.</summary>
    internal bool HasEntry { get; set; }

    /// <summary>
    /// Whether the watcher is in the queue of watchers that are behind. The entry can be older than its current state.
    /// </summary>
    internal bool IsQueued { get; set; }

    /// <summary>The time since which the watcher has had no room, or <see cref="Instant.Never"/>.</summary>
    internal Instant StalledSince { get; set; } = Instant.Never;

    /// <summary>The time of the last message to the watcher.</summary>
    internal Instant LastTold { get; set; }
}

/// <summary>The state of a watcher in the hub.</summary>
internal enum WatcherState
{
    /// <summary>The watcher is not in the hub.</summary>
    Gone,

    /// <summary>The watcher gets new events immediately.</summary>
    UpToDate,

    /// <summary>The watcher gets events from the history.</summary>
    Behind,
}

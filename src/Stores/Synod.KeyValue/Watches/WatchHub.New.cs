using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Watches;

/// <summary>New events, for watchers that are up to date.</summary>
internal sealed partial class WatchHub
{
    /// <summary>A turn ends at the first revision above this work. A step gives one event to one watcher.</summary>
    internal const int StepsPerTurnMax = 125_000;

    private const int SendSteps = 32;
    private const int ValueBytesPerStep = 512;

    /// <summary>So many watchers of a key get a revision at once, however large it is.</summary>
    private const int ShareMin = 2;

    private readonly List<Watcher> _found = [];
    private readonly List<Watcher> _run = [];
    private AccessState? _checkedAccess;
    private long _steps;

    /// <summary>A revision, and the position after its last event.</summary>
    private (long Revision, long End) _measured;

    private bool GiveNew(OrderedStore store)
    {
        _steps = 0;
        RemoveRefused(store.AccessOfClients);
        if (_given == store.CurrentRevision)
        {
            return false;
        }
        if (_upToDate.Count == 0)
        {
            _given = store.CurrentRevision;
            _position = store.HistoryEnd;
            return false;
        }
        var (sink, end) = (new NewEvents(this, store), _position.Number + _limits.EventsPerTurnMax);
        do
        {
            if (!store.TryReadEvents(ref _position, ref sink, eventsMax: 1))
            {
                FallBehind(store);
                return false;
            }
        }
        while (_position != store.HistoryEnd && _position.Number < end && _steps < StepsPerTurnMax);
        var isAll = _position == store.HistoryEnd;
        _given = isAll ? store.CurrentRevision : sink.Revision;
        EndRun();
        return !isAll;
    }

    /// <summary>Checks all watchers after a change of users or roles, before any later event is sent.</summary>
    private void RemoveRefused(AccessState access)
    {
        if (ReferenceEquals(access, _checkedAccess))
        {
            return;
        }
        _checkedAccess = access;
        for (var index = _all.Count - 1; index >= 0; index--)
        {
            TryRefuse(_all[index], access);
        }
    }

    private bool TryRefuse(Watcher watcher, AccessState access)
    {
        var rights = access.RightsOf(watcher.Stream.Caller);
        if (rights.MayWatch(watcher.Range))
        {
            return false;
        }
        Remove(watcher);
        watcher.Refused(rights.Refusal);
        return true;
    }

    /// <summary>
    /// How many more watchers of an event may begin its revision. A revision is never split, so each of them can cost
    /// all its further events. The others read it from the history, in later turns.
    /// </summary>
    /// <returns>The number, and whether it also limits the watchers of single keys.</returns>
    private (long Watchers, bool HasSingles) ShareOf(in EventView e, OrderedStore store)
    {
        var revision = e.KeyValue.ModRevision;
        if (_found.Count <= ShareMin)
        {
            return (ShareMin, false);
        }
        if (_measured.Revision != revision)
        {
            store.TryFindEvents(revision + 1, out var next);
            _measured = (revision, next.Number);
        }
        var events = _measured.End - e.Position;
        var share = Math.Max(ShareMin, StepsPerTurnMax / (SendSteps + (events * StepsOf(e))));
        foreach (var watcher in _found)
        {
            share -= watcher.RoomFor == revision ? 1 : 0;
        }
        // In the history, the watcher of one key would examine all events of a large revision to find its own.
        return (share, events <= _limits.EventsPerShareMax);
    }

    private static int StepsOf(in EventView e) => 1 + (e.KeyValue.ValueLength / ValueBytesPerStep);

    private void TakeNew(in EventView e, OrderedStore store)
    {
        var revision = e.KeyValue.ModRevision;
        _found.Clear();
        _upToDate.Find(e.KeyValue.Key, _found);
        var (share, hasSingles) = ShareOf(e, store);
        foreach (var watcher in _found)
        {
            if (watcher.Next > revision || watcher.State == WatcherState.Gone)
            {
                continue; // The watcher starts at a later revision, or this event has ended its stream.
            }
            // A revision is never split, so the room is checked once per revision.
            if (watcher.RoomFor != revision)
            {
                if (!watcher.HasRoom || ((hasSingles || !watcher.Range.IsSingle) && share-- <= 0))
                {
                    Pause(watcher, revision);
                    continue;
                }
                watcher.RoomFor = revision;
            }
            if (!watcher.IsInRun)
            {
                watcher.IsInRun = true;
                _run.Add(watcher);
                _steps += SendSteps;
            }
            _steps += StepsOf(e);
            EventsGiven++;
            if (TryGive(watcher, e) && watcher.HasDroppedRevision)
            {
                Pause(watcher, revision);
            }
        }
    }

    /// <summary>
    /// Moves a watcher that has no room for a revision to the watchers that are behind. It gets the revision from the
    /// history later.
    /// </summary>
    private void Pause(Watcher watcher, long revision)
    {
        if (watcher.IsInRun)
        {
            SendRun(watcher, revision - 1);
        }
        _upToDate.Remove(watcher);
        watcher.Next = revision;
        PutBehind(watcher);
    }

    private void EndRun()
    {
        foreach (var watcher in _run)
        {
            if (watcher.IsInRun)
            {
                SendRun(watcher, _given);
            }
        }
        _run.Clear();
    }

    private void SendRun(Watcher watcher, long revision)
    {
        watcher.IsInRun = false;
        watcher.LastTold = _now;
        watcher.Send(revision);
    }

    /// <summary>
    /// Handles a compaction that removed the next new events. All watchers that were up to date continue from the
    /// history, which finds out which of them have missed events.
    /// </summary>
    private void FallBehind(OrderedStore store)
    {
        var next = _given + 1;
        _given = store.CurrentRevision;
        _position = store.HistoryEnd;
        foreach (var watcher in _all.Where(static watcher => watcher.State == WatcherState.UpToDate))
        {
            watcher.Next = Math.Max(watcher.Next, next);
            if (watcher.Next <= _given)
            {
                _upToDate.Remove(watcher);
                PutBehind(watcher);
            }
        }
    }

    private struct NewEvents(WatchHub hub, OrderedStore store) : IEventSink
    {
        public long Revision { get; private set; }

        public void Take(in EventView e)
        {
            Revision = e.KeyValue.ModRevision;
            hub.TakeNew(e, store);
        }
    }
}

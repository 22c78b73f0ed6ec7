using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Watches;

/// <summary>New events, for watchers that are up to date.</summary>
public sealed partial class WatchHub
{
    private readonly List<Watcher> _found = [];
    private readonly List<Watcher> _run = [];
    private AccessState? _checkedAccess;

    private bool GiveNew(OrderedStore store)
    {
        RemoveRefused(store.Access);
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
        var sink = new NewEvents(this);
        if (!store.TryReadEvents(ref _position, ref sink, _limits.EventsPerTurnMax))
        {
            FallBehind(store);
            return false;
        }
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

    private void TakeNew(in EventView e)
    {
        var revision = e.KeyValue.ModRevision;
        _found.Clear();
        _upToDate.Find(e.KeyValue.Key, _found);
        foreach (var watcher in _found)
        {
            if (watcher.Next > revision || watcher.State == WatcherState.Gone)
            {
                continue; // The watcher starts at a later revision, or this event has ended its stream.
            }
            // A revision is never split, so the room is checked once per revision.
            if (watcher.RoomFor != revision)
            {
                if (!watcher.HasRoom)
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
            }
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
        _upToDate.Clear();
        foreach (var watcher in _all)
        {
            if (watcher.State != WatcherState.UpToDate)
            {
                continue;
            }
            watcher.Next = Math.Max(watcher.Next, next);
            if (watcher.Next > _given)
            {
                _upToDate.Add(watcher);
            }
            else
            {
                PutBehind(watcher);
            }
        }
    }

    private struct NewEvents(WatchHub hub) : IEventSink
    {
        public long Revision { get; private set; }

        public void Take(in EventView e)
        {
            Revision = e.KeyValue.ModRevision;
            hub.TakeNew(e);
        }
    }
}

using Synod.KeyValue.Reads;
using Synod.Paxos;

namespace Synod.KeyValue.Watches;

/// <summary>
/// Events from the history, for watchers that are behind. The watchers take turns, and each gets a limited share.
/// </summary>
internal sealed partial class WatchHub
{
    /// <summary>A search can be in vain, so a watcher gets one step of it for so many events of the history.</summary>
    private const int EventsPerSearchStep = 8;

    private readonly RevisionSearch _search = new();
    private int _searchStepsLeft;

    private bool GiveHistory(OrderedStore store)
    {
        // While new events fill the turns, the history gets as much work. Otherwise its watchers would never catch up.
        var (left, sendSteps) =
            _steps >= StepsPerTurnMax / 2 ? (StepsPerTurnMax, SendSteps) : (_limits.EventsPerTurnMax, 0);
        _searchStepsLeft = _limits.EventsPerTurnMax;
        var more = false;
        for (var visits = _behind.Count; visits > 0; visits--)
        {
            if (left <= 0)
            {
                return true;
            }
            var watcher = _behind.Dequeue();
            if (watcher.State == WatcherState.Behind)
            {
                if (watcher.HasRoom)
                {
                    watcher.StalledSince = Instant.Never;
                    left -= sendSteps + GiveShare(watcher, store, Math.Min(left, _limits.EventsPerShareMax));
                    more |= watcher.State == WatcherState.Behind && watcher.Position is not null;
                }
                else
                {
                    Stall(watcher);
                }
            }
            if (watcher.State == WatcherState.Behind)
            {
                _behind.Enqueue(watcher);
            }
            else
            {
                watcher.IsQueued = false;
            }
        }
        return more;
    }

    /// <summary>Gives one watcher its share of events.</summary>
    /// <returns>The number of events that were examined.</returns>
    private int GiveShare(Watcher watcher, OrderedStore store, int eventsMax)
    {
        EventPosition position;
        if (watcher.Position is not null)
        {
            position = watcher.Position.Value;
        }
        else if (!store.TryFindEvents(watcher.Next, out position))
        {
            Cut(watcher, WatchEnding.Compacted, store.CompactedRevision);
            return 1;
        }
        var sink = new History(this, watcher, _given);
        if (!TryReadOwnRevisions(watcher, store, ref position, ref sink, eventsMax)
            && !store.TryReadEvents(ref position, ref sink, eventsMax))
        {
            Cut(watcher, WatchEnding.Compacted, store.CompactedRevision);
            return 1;
        }
        if (watcher.State == WatcherState.Gone)
        {
            return sink.Seen;
        }
        EventsGiven += sink.Taken;
        var isAll = position.Number >= _position.Number && !sink.IsFull;
        watcher.Next = isAll ? _given + 1 : sink.Next;
        watcher.Position = sink.IsFull ? null : position;
        if (sink.Taken > 0)
        {
            watcher.LastTold = _now;
            watcher.Send(watcher.Next - 1);
        }
        if (isAll)
        {
            watcher.State = WatcherState.UpToDate;
            watcher.Stream.Behind--;
            WatchersBehind--;
            _upToDate.Add(watcher);
        }
        return Math.Max(1, sink.Seen);
    }

    /// <summary>Reads only the revisions that concern a watcher, and moves the position past the others.</summary>
    /// <returns>False if nothing was read, because the watcher must examine all events.</returns>
    private bool TryReadOwnRevisions(
        Watcher watcher, OrderedStore store, ref EventPosition position, ref History sink, int eventsMax)
    {
        var stepsMax = (int)Math.Min(_searchStepsLeft, (_position.Number - position.Number) / EventsPerSearchStep);
        if (position.Number < watcher.SearchAt.Number || stepsMax <= 0)
        {
            return false;
        }
        var isFound = store.TrySearch(_search, watcher.Range, watcher.Next, stepsMax);
        _searchStepsLeft -= _search.Steps;
        watcher.SearchAt = new EventPosition(position.Number + ((long)_search.Steps * EventsPerSearchStep));
        if (!isFound)
        {
            return false;
        }
        foreach (var revision in _search.Revisions)
        {
            if (revision < sink.Next || revision > _given)
            {
                continue; // An earlier event had the same revision, or the watcher gets it as a new one.
            }
            Check.That(store.TryFindEvents(revision, out position));
            Check.That(store.TryReadEvents(ref position, ref sink, eventsMax: 1));
            if (sink.IsFull || sink.Seen >= eventsMax)
            {
                return true;
            }
        }
        position = _position;
        return true;
    }

    private void Stall(Watcher watcher)
    {
        if (watcher.StalledSince == Instant.Never || watcher.IsWaitingForOthers)
        {
            watcher.StalledSince = _now;
        }
        else if (_now - watcher.StalledSince >= _limits.StallMax)
        {
            WatchersCut++;
            Cut(watcher, WatchEnding.TooSlow, 0);
        }
    }

    private struct History(WatchHub hub, Watcher watcher, long upTo) : IEventSink
    {
        private long _revision;

        /// <summary>The number of events that were examined.</summary>
        public int Seen { get; private set; }

        /// <summary>The number of events that the watcher received.</summary>
        public int Taken { get; private set; }

        /// <summary>Whether the watcher could not accept the revision <see cref="Next"/>.</summary>
        public bool IsFull { get; private set; }

        /// <summary>The first revision that was not examined.</summary>
        public long Next { get; private set; } = watcher.Next;

        public void Take(in EventView e)
        {
            Seen++;
            var revision = e.KeyValue.ModRevision;
            if (IsFull || revision > upTo)
            {
                return; // The watcher gets newer events when it is up to date.
            }
            if (revision != _revision)
            {
                _revision = revision;
                // A revision is never split, so the room is checked once per revision.
                if (!watcher.HasRoom)
                {
                    IsFull = true;
                    Next = revision;
                    return;
                }
                Next = revision + 1;
            }
            if (watcher.Range.Contains(e.KeyValue.Key))
            {
                Taken++;
                if (!hub.TryGive(watcher, e) || watcher.HasDroppedRevision)
                {
                    IsFull = true;
                    Next = revision;
                }
            }
        }
    }
}

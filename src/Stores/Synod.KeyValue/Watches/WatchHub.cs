using Synod.KeyValue.Reads;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Watches;

/// <summary>
/// Sends each event to every watcher of its key, exactly once and in the order of revisions. The hub belongs to the
/// apply actor, which calls <see cref="Turn"/> after each batch of commands and at ticks.
/// </summary>
/// <remarks>
/// A watcher is either up to date or behind. A watcher that is up to date gets the events of the last batch. A watcher
/// that is behind reads the store's history in limited shares until it has caught up. A watcher changes between these
/// states at an exact revision, so no event is missed or repeated. A watcher that accepts no more events falls behind,
/// and its events stay in the store. Memory is therefore limited by what watchers accept.
/// </remarks>
internal sealed partial class WatchHub
{
    private readonly WatcherIndex _upToDate = new();
    private readonly Queue<Watcher> _behind = new();
    private readonly List<Watcher> _all = [];
    private readonly List<WatchStream> _progressAsked = [];
    private readonly WatchLimits _limits;

    // Every watcher that is up to date has received all events up to the revision _given. These events end at
    // _position. A watcher that is behind still needs events at or below _given.
    private long _given;
    private EventPosition _position;

    private Instant _now;
    private Instant _nextProgress;

    /// <summary>Creates a hub without watchers.</summary>
    /// <param name="limits">The limits of watches.</param>
    /// <param name="store">
    /// The store whose history the hub reads. All calls must pass this store, or the store that replaced it when a
    /// snapshot was installed.
    /// </param>
    public WatchHub(WatchLimits limits, OrderedStore store)
    {
        _limits = limits;
        _given = store.CurrentRevision;
        _position = store.HistoryEnd;
    }

    /// <summary>The number of watchers.</summary>
    public int Watchers => _all.Count;

    /// <summary>The number of watchers that are behind.</summary>
    public int WatchersBehind { get; private set; }

    /// <summary>The number of events sent to watchers. An event counts once for each watcher.</summary>
    public long EventsGiven { get; private set; }

    /// <summary>The number of watchers that were cancelled because they were too slow.</summary>
    public long WatchersCut { get; private set; }

    /// <summary>
    /// Adds a watcher, and reports the current revision to it. If there are too many watchers, it ends immediately.
    /// </summary>
    public void Add(Watcher watcher, OrderedStore store)
    {
        Check.That(watcher.State == WatcherState.Gone && !watcher.Range.IsEmpty && watcher.StartRevision >= 0);
        if (TryRefuse(watcher, store.AccessOfClients))
        {
            return;
        }
        watcher.Created(store.CurrentRevision);
        if (_all.Count >= _limits.WatchersMax)
        {
            watcher.End(WatchEnding.TooMany, 0);
            return;
        }
        watcher.PlaceInHub = _all.Count;
        _all.Add(watcher);
        watcher.Stream.Add(watcher);
        watcher.LastTold = _now;
        watcher.Next = watcher.StartRevision == 0 ? store.CurrentRevision + 1 : watcher.StartRevision;
        if (watcher.Next > _given)
        {
            watcher.State = WatcherState.UpToDate;
            _upToDate.Add(watcher);
        }
        else
        {
            PutBehind(watcher);
        }
    }

    /// <summary>Removes a watcher. It gets no further calls.</summary>
    /// <returns>False if the watcher was not in the hub.</returns>
    public bool Remove(Watcher watcher)
    {
        if (watcher.State == WatcherState.Gone)
        {
            return false;
        }
        if (watcher.State == WatcherState.UpToDate)
        {
            _upToDate.Remove(watcher);
        }
        else
        {
            // The watcher's entry stays in the queue _behind until GiveHistory removes it.
            WatchersBehind--;
            watcher.Stream.Behind--;
        }
        watcher.State = WatcherState.Gone;
        watcher.Stream.Remove(watcher);
        var last = _all[^1];
        _all[watcher.PlaceInHub] = last;
        last.PlaceInHub = watcher.PlaceInHub;
        _all.RemoveAt(_all.Count - 1);
        return true;
    }

    /// <summary>Removes all watchers of a stream.</summary>
    public void Remove(WatchStream stream)
    {
        while (stream.Watchers.Count > 0)
        {
            Remove(stream.Watchers[^1]);
        }
        stream.ProgressAskedAt = 0;
        _progressAsked.Remove(stream);
    }

    /// <summary>
    /// Requests a progress report for a stream. The report is sent when all watchers of the stream have received all
    /// events up to the current revision. Otherwise it could overtake an event, and the client would miss that event.
    /// If a watcher has a later start revision, the report waits until the revision before it. A client resumes each
    /// watch after the last reported revision, and could otherwise resume this one too early.
    /// </summary>
    public void AskProgress(WatchStream stream, OrderedStore store)
    {
        if (stream.IsCut)
        {
            return;
        }
        if (stream.ProgressAskedAt == 0)
        {
            _progressAsked.Add(stream);
        }
        stream.ProgressAskedAt = store.CurrentRevision;
    }

    /// <summary>Gives watchers a limited number of events.</summary>
    /// <param name="store">The store after the last command.</param>
    /// <param name="now">The time of the turn.</param>
    /// <returns>Whether another turn could immediately send more.</returns>
    public bool Turn(OrderedStore store, Instant now)
    {
        _now = now;
        var more = GiveNew(store);
        more |= GiveHistory(store);
        AnswerProgress();
        TellProgress();
        return more;
    }

    /// <summary>
    /// Gives all new events to watchers that are up to date. It must be called before a compaction is applied. The
    /// compaction can remove events of earlier commands in the same batch, and watchers that are up to date must not
    /// miss these.
    /// </summary>
    public void GiveAllNew(OrderedStore store) => GiveNewUpTo(store, long.MaxValue);

    /// <summary>Like <see cref="GiveAllNew"/>, but it can leave the events after a revision to later turns.</summary>
    internal void GiveNewUpTo(OrderedStore store, long revision)
    {
        while (_given < revision && GiveNew(store))
        {
            // Each turn is limited, so a large batch needs several.
        }
    }

    private void PutBehind(Watcher watcher)
    {
        watcher.State = WatcherState.Behind;
        watcher.Position = null;
        watcher.StalledSince = Instant.Never;
        watcher.Stream.Behind++;
        WatchersBehind++;
        if (!watcher.IsQueued)
        {
            watcher.IsQueued = true;
            _behind.Enqueue(watcher);
        }
    }

    private void Cut(Watcher watcher, WatchEnding ending, long compactedRevision)
    {
        Remove(watcher);
        watcher.End(ending, compactedRevision);
    }

    /// <summary>Gives an event to a watcher. If its value is damaged, all watchers of the stream end.</summary>
    private bool TryGive(Watcher watcher, in EventView e)
    {
        try
        {
            watcher.Take(e);
            return true;
        }
        catch (DamagedValueException damage)
        {
            var stream = watcher.Stream;
            while (stream.Watchers is [.., var last])
            {
                last.IsInRun = false;
                Cut(last, damage.Value.IsLost ? WatchEnding.ValueLost : WatchEnding.Stopped, 0);
            }
            Remove(stream);
            stream.IsCut = true;
            return false;
        }
    }

    /// <summary>Ends all watchers, because the node stops or applies no writes.</summary>
    public void Stop()
    {
        while (_all.Count > 0)
        {
            Cut(_all[^1], WatchEnding.Stopped, 0);
        }
    }

    private void AnswerProgress()
    {
        for (var i = _progressAsked.Count - 1; i >= 0; i--)
        {
            var stream = _progressAsked[i];
            if (stream.Behind == 0 && stream.ProgressAskedAt <= _given)
            {
                foreach (var watcher in stream.Watchers)
                {
                    stream.ProgressAskedAt = Math.Max(stream.ProgressAskedAt, watcher.StartRevision - 1);
                }
                if (stream.ProgressAskedAt > _given)
                {
                    continue; // The condition is checked once per report, and not in each turn.
                }
                stream.ProgressAskedAt = 0;
                _progressAsked.RemoveAt(i);
                stream.Progress(_given);
            }
        }
    }

    private void TellProgress()
    {
        if (_now < _nextProgress)
        {
            return;
        }
        var soonest = _now + _limits.ProgressInterval;
        foreach (var watcher in _all)
        {
            if (!watcher.WantsProgress)
            {
                continue;
            }
            var due = watcher.LastTold + _limits.ProgressInterval;
            var isUpToDate = watcher.State == WatcherState.UpToDate && watcher.StartRevision - 1 <= _given;
            if (due <= _now && isUpToDate && watcher.HasRoom)
            {
                watcher.LastTold = _now;
                watcher.Progress(_given);
            }
            else if (due > _now)
            {
                soonest = Instant.Min(soonest, due);
            }
        }
        _nextProgress = soonest;
    }
}

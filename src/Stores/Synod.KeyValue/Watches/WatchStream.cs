using Synod.Engine.Requests;

namespace Synod.KeyValue.Watches;

/// <summary>
/// A client's stream of watchers. An API derives its own class. The apply actor makes all calls, so they must be short
/// and must not block or throw.
/// </summary>
internal abstract class WatchStream
{
    private readonly List<Watcher> _watchers = [];

    /// <summary>The client. Each watcher lasts only as long as the client may read its keys.</summary>
    public Caller Caller { get; init; } = Caller.Anonymous;

    /// <summary>The number of watchers of the stream that are behind.</summary>
    internal int Behind { get; set; }

    /// <summary>The revision of an open request for a progress report; 0 for none.</summary>
    internal long ProgressAskedAt { get; set; }

    /// <summary>Whether a damaged value has ended the stream. A progress report would skip its event.</summary>
    internal bool IsCut { get; set; }

    /// <summary>The watchers of the stream, in no particular order.</summary>
    internal IReadOnlyList<Watcher> Watchers => _watchers;

    /// <summary>Reports that all watchers of the stream have received all events up to this revision.</summary>
    public abstract void Progress(long revision);

    internal void Add(Watcher watcher)
    {
        watcher.PlaceInStream = _watchers.Count;
        _watchers.Add(watcher);
    }

    internal void Remove(Watcher watcher)
    {
        var last = _watchers[^1];
        _watchers[watcher.PlaceInStream] = last;
        last.PlaceInStream = watcher.PlaceInStream;
        _watchers.RemoveAt(_watchers.Count - 1);
    }
}

using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>Reads the event history in the order of revisions.</summary>
internal sealed class EventReader(KeySpace space)
{
    /// <summary>The position after the last event.</summary>
    public EventPosition End => new(space.Events.End);

    /// <summary>
    /// Finds the first event at or after a revision. Returns false if compaction may have removed some of these events.
    /// </summary>
    public bool TryFind(long fromRevision, out EventPosition position)
    {
        if (fromRevision < space.CompactedRevision)
        {
            position = default;
            return false;
        }
        // A reader that is up to date needs no search.
        position = fromRevision > space.Revision ? End : new EventPosition(space.Events.Find(fromRevision));
        return true;
    }

    /// <summary>Reads events from a position on; see <see cref="OrderedStore.TryReadEvents"/>.</summary>
    public bool TryRead<TSink>(ref EventPosition position, ref TSink sink, int eventsMax)
        where TSink : IEventSink, allows ref struct
    {
        var at = position.Number;
        var events = space.Events;
        if (at < events.First || at > events.End)
        {
            return false;
        }
        if (at < events.End && space.Versions[events[at]].ModRevision < space.CompactedRevision)
        {
            return false;
        }
        long revision = -1;
        for (var count = 0; at < events.End; at++, count++)
        {
            ref var version = ref space.Versions[events[at]];
            if (count >= eventsMax && version.ModRevision != revision)
            {
                break;
            }
            revision = version.ModRevision;
            var e = new EventView(space, in version) { Position = at };
            sink.Take(in e);
        }
        position = new EventPosition(at);
        return true;
    }
}

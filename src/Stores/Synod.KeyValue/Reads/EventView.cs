using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// One change of one key, as watchers see it. A deletion has only a key and a mod revision. The spans are in the
/// store's memory and are valid until the call returns.
/// </summary>
internal readonly ref struct EventView
{
    private readonly KeySpace _space;
    private readonly uint _previous;

    internal EventView(KeySpace space, in VersionRecord version)
    {
        _space = space;
        _previous = version.Previous;
        IsDelete = version.IsDeleted;
        KeyValue = new KeyValueView(space, in version);
    }

    /// <summary>Whether the key was deleted.</summary>
    public bool IsDelete { get; }

    /// <summary>The key after the change.</summary>
    public KeyValueView KeyValue { get; }

    /// <summary>The position in the history; see <see cref="VersionHold"/>.</summary>
    internal long Position { get; init; }

    internal VersionHolds Holds => _space.Holds;

    /// <summary>Gets the key before the change.</summary>
    /// <param name="previous">The previous version of the key.</param>
    /// <returns>False if the key did not exist, or if compaction has removed the previous version.</returns>
    public bool TryGetPrevious(out KeyValueView previous)
    {
        if (_previous == 0 || _space.Versions[_previous].IsDeleted)
        {
            previous = default;
            return false;
        }
        previous = new KeyValueView(_space, in _space.Versions[_previous]);
        return true;
    }
}

/// <summary>Receives events in order.</summary>
internal interface IEventSink
{
    /// <summary>Receives the next event.</summary>
    void Take(in EventView e);
}

/// <summary>
/// A position in the event history. It counts the events since the store was created, so it never changes its meaning.
/// </summary>
/// <param name="Number">The number of events before the position.</param>
internal readonly record struct EventPosition(long Number);

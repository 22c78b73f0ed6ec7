namespace Synod.KeyValue.Watches;

/// <summary>The limits of the watch hub.</summary>
internal sealed record WatchLimits
{
    /// <summary>The most watchers of a node.</summary>
    public int WatchersMax { get; init; } = 100_000;

    /// <summary>
    /// The most events that one turn examines for watchers that are up to date, and again for those that are behind.
    /// The limit leaves time for the other work of the apply actor. A revision is never split, so a turn can exceed the
    /// limit by one revision. It can also visit so many versions, to skip the events that a watcher does not need.
    /// </summary>
    public int EventsPerTurnMax { get; init; } = 4_096;

    /// <summary>
    /// The most events that one watcher that is behind examines before the next watcher has its turn.
    /// </summary>
    public int EventsPerShareMax { get; init; } = 512;

    /// <summary>A watcher that accepts no events for this time, although events are waiting, is cancelled.</summary>
    public TimeSpan StallMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The time without events after which a watcher gets a progress report, if it has requested these.
    /// </summary>
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromMinutes(10);
}

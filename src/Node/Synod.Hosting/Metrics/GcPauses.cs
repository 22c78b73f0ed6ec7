using System.Diagnostics.Tracing;

namespace Synod.Hosting.Metrics;

/// <summary>
/// Measures how long garbage collection pauses the threads of this process. A pause lasts from the runtime's request to
/// stop until all threads run again. The process has one instance, which is never disposed, because .NET can deadlock
/// when an event listener is disposed while another is created.
/// </summary>
internal sealed class GcPauses : EventListener
{
    private const string Runtime = "Microsoft-Windows-DotNETRuntime";
    private const EventKeywords Gc = (EventKeywords)0x1;
    private const int CollectionBegin = 1;
    private const int RestartEnd = 3;
    private const int SuspendBegin = 9;

    // The reasons for a collection after the heap for small or for large objects could not grow.
    private const uint OutOfSmallSpace = 5;
    private const uint OutOfLargeSpace = 6;

    private static readonly Lazy<GcPauses> _shared = new(static () => new GcPauses());

    private DateTime _suspendedAt;
    private long _longestTicks;
    private long _atLimit;

    private GcPauses()
    {
    }

    /// <summary>The instance of this process. It measures from its first use on.</summary>
    public static GcPauses Shared => _shared.Value;

    /// <summary>The longest pause since the start.</summary>
    public TimeSpan Longest => new(Volatile.Read(ref _longestTicks));

    /// <summary>The collections that began because the heap had reached its limit. See decision 0025.</summary>
    public long AtLimit => Volatile.Read(ref _atLimit);

    /// <inheritdoc/>
    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == Runtime)
        {
            EnableEvents(eventSource, EventLevel.Informational, Gc);
        }
    }

    // The runtime delivers one event at a time, so this method needs no lock.
    /// <inheritdoc/>
    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventId == SuspendBegin)
        {
            _suspendedAt = eventData.TimeStamp;
        }
        else if (eventData is { EventId: CollectionBegin, Payload: [_, _, OutOfSmallSpace or OutOfLargeSpace, ..] })
        {
            Interlocked.Increment(ref _atLimit);
        }
        else if (eventData.EventId == RestartEnd && _suspendedAt != default)
        {
            var pause = (eventData.TimeStamp - _suspendedAt).Ticks;
            _suspendedAt = default;
            Volatile.Write(ref _longestTicks, Math.Max(_longestTicks, pause));
        }
    }
}

namespace Synod.Engine.Log;

/// <summary>Counters of a log host, for metrics; read from any thread, approximate.</summary>
internal sealed class LogCounters
{
    /// <summary>Malformed packets dropped.</summary>
    public long MalformedPackets { get; internal set; }

    /// <summary>Packets that a peer's queue or link did not take.</summary>
    public long DroppedPackets { get; internal set; }

    /// <summary>Records handed to the journal.</summary>
    public long RecordsWritten { get; internal set; }

    /// <summary>Batches handed to the journal.</summary>
    public long BatchesWritten { get; internal set; }
}

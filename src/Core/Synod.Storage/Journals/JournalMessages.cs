namespace Synod.Storage.Journals;

/// <summary>The kind of a <see cref="JournalEvent"/>.</summary>
internal enum JournalEventKind
{
    /// <summary>All records up to <see cref="JournalEvent.UpTo"/> are durable.</summary>
    Persisted,

    /// <summary>
    /// The journal has stopped permanently. <see cref="JournalEvent.Text"/> contains cause and remedy.
    /// </summary>
    Fault,

    /// <summary>
    /// There is no disk space for the next segment. Records that fit into the current one are still persisted. The core
    /// should refuse new writes.
    /// </summary>
    NoSpace,

    /// <summary>There is disk space again.</summary>
    SpaceAgain,

    /// <summary><see cref="JournalEvent.Read"/> contains the answer to a read.</summary>
    Read,

    /// <summary>
    /// A segment is damaged. The core should store its state elsewhere and trim all keys up to
    /// <see cref="JournalEvent.UpTo"/>. The journal then deletes the segment.
    /// </summary>
    Damaged,
}

/// <summary>An event from the journal to the core.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="UpTo">In Persisted: the number of the last durable record. In Damaged: a key.</param>
/// <param name="Text">In Fault and NoSpace: cause and remedy, for the operator.</param>
/// <param name="Read">In Read: the answer.</param>
internal readonly record struct JournalEvent(
    JournalEventKind Kind, ulong UpTo, string? Text, JournalReadResult? Read);

/// <summary>Requests the latest record of each key in a range. Keys without a record are skipped.</summary>
/// <param name="Id">Chosen by the caller; the answer repeats it.</param>
/// <param name="Group">The group of the node.</param>
/// <param name="FromKey">The first key.</param>
/// <param name="ToKey">The last key, inclusive.</param>
/// <param name="BytesMax">The most bytes of the answer, unless its first record alone is larger.</param>
internal readonly record struct JournalReadRequest(ulong Id, uint Group, ulong FromKey, ulong ToKey, int BytesMax);

/// <summary>A record that was read back. Its checksum is verified.</summary>
/// <param name="Key">The key of the record.</param>
/// <param name="Number">The number of the record.</param>
/// <param name="Stream">The stream of the record.</param>
/// <param name="Configuration">The number of the configuration when the record was written.</param>
/// <param name="Payload">The payload; it belongs to the receiver.</param>
internal readonly record struct JournalReadRecord(
    ulong Key, ulong Number, byte Stream, ulong Configuration, byte[] Payload);

/// <summary>The answer to a read. It contains only persisted records.</summary>
/// <param name="Id">The id of the request.</param>
/// <param name="Group">The group of the node.</param>
/// <param name="Records">The records in the order of their keys.</param>
/// <param name="NextKey">The first key that the answer does not cover.</param>
/// <param name="DamagedKey">A key whose record is damaged, or 0. The answer ends before it.</param>
/// <param name="Damage">The position of the damaged record and the cause.</param>
internal sealed record JournalReadResult(
    ulong Id, uint Group, IReadOnlyList<JournalReadRecord> Records, ulong NextKey, ulong DamagedKey, string? Damage);

namespace Synod.Storage.Format;

/// <summary>The kind of a journal record.</summary>
internal enum RecordKind : byte
{
    /// <summary>A record that the host added.</summary>
    Host = 1,

    /// <summary>
    /// The first record of a segment. Its payload is the host's carry. It repeats the number of the previous record.
    /// All records up to that number were synced before. Records of older segments above that number are no longer
    /// valid.
    /// </summary>
    Opening = 2,
}

/// <summary>Flags of a record.</summary>
[Flags]
internal enum RecordFlags : ushort
{
    /// <summary>None.</summary>
    None = 0,

    /// <summary>
    /// The last record of a write. The next record starts at the next aligned position, so that it shares no sector
    /// with this one.
    /// </summary>
    EndsWrite = 1,
}

/// <summary>The header of a journal record.</summary>
/// <param name="Length">The length of the payload in bytes.</param>
/// <param name="Segment">
/// The segment of the record. A block that was written to the wrong file is detected by it.
/// </param>
/// <param name="Number">The number of the record; in an opening, the number of the previous record.</param>
/// <param name="Configuration">The number of the configuration when the record was written.</param>
/// <param name="Key">
/// The key for reading the record back, or 0. In an opening, the number of the oldest record that is still needed.
/// </param>
/// <param name="SyncedUpTo">All records up to this number were synced before this record was written.</param>
/// <param name="Group">The group of the node.</param>
/// <param name="Kind">The kind of the record.</param>
/// <param name="Stream">
/// The stream of the group; opaque to the journal. In an opening, the alignment as a power of two.
/// </param>
/// <param name="Flags">The flags.</param>
/// <param name="Chain">
/// The checksum of the previous record; in an opening, of the record whose number it repeats.
/// </param>
internal readonly record struct RecordHeader(
    int Length, ulong Segment, ulong Number, ulong Configuration, ulong Key, ulong SyncedUpTo, uint Group,
    RecordKind Kind, byte Stream, RecordFlags Flags, uint Chain);

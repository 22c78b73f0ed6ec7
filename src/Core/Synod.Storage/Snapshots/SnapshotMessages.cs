using Synod.Paxos;

namespace Synod.Storage.Snapshots;

/// <summary>The source of a snapshot.</summary>
internal enum SnapshotOrigin : byte
{
    /// <summary>This node's own state.</summary>
    Own = 1,

    /// <summary>A peer from which this node catches up.</summary>
    Peer = 2,
}

/// <summary>The step of writing a snapshot that a <see cref="SnapshotPiece"/> requests.</summary>
internal enum SnapshotStep : byte
{
    /// <summary>Append the bytes; more will follow.</summary>
    Piece = 0,

    /// <summary>Append the last bytes and complete the file.</summary>
    Last = 1,

    /// <summary>Discard the unfinished file.</summary>
    Drop = 2,
}

/// <summary>Some bytes of a snapshot that must be written.</summary>
/// <param name="Origin">The source of the snapshot.</param>
/// <param name="Slot">The last slot of the snapshot.</param>
/// <param name="Offset">The position in the file; 0 starts a new file.</param>
/// <param name="Bytes">The bytes; they must not change any more.</param>
/// <param name="Step">What to do.</param>
internal readonly record struct SnapshotPiece(
    SnapshotOrigin Origin, Slot Slot, long Offset, ReadOnlyMemory<byte> Bytes, SnapshotStep Step)
{
    /// <summary>In the last piece: see <see cref="SnapshotFile.OmittedBytes"/>.</summary>
    internal long? OmittedBytes { get; init; }
}

/// <summary>Requests some bytes of a kept snapshot.</summary>
/// <param name="Reader">The peer that reads the snapshot; the answer repeats it.</param>
/// <param name="Slot">The last slot of the snapshot.</param>
/// <param name="Offset">The position of the first byte.</param>
/// <param name="BytesMax">The most bytes of the answer.</param>
internal readonly record struct SnapshotRead(NodeId Reader, Slot Slot, long Offset, int BytesMax);

/// <summary>A complete snapshot file.</summary>
/// <param name="Slot">The last slot of the snapshot.</param>
/// <param name="Bytes">The length of the file.</param>
internal readonly record struct SnapshotFile(Slot Slot, long Bytes)
{
    /// <summary>
    /// If the file names values in other files: by how many bytes the snapshot with these values is longer. It can be
    /// negative. Null if the file is complete by itself.
    /// </summary>
    internal long? OmittedBytes { get; init; }

    /// <summary>The length of the snapshot as a peer gets it.</summary>
    public long WholeBytes => Bytes + (OmittedBytes ?? 0);
}

/// <summary>The kind of a <see cref="SnapshotEvent"/>.</summary>
internal enum SnapshotEventKind
{
    /// <summary>A new snapshot is complete and durable.</summary>
    Durable,

    /// <summary>A new snapshot was discarded; <see cref="SnapshotEvent.Text"/> contains the reason.</summary>
    Failed,

    /// <summary>The answer to a read.</summary>
    Read,

    /// <summary>The requested snapshot does not exist or was deleted.</summary>
    Gone,

    /// <summary>The regular verification found damage in a kept snapshot. It is not used any more.</summary>
    Damaged,
}

/// <summary>An event from the snapshot files to the core.</summary>
/// <param name="Kind">What happened.</param>
/// <param name="Origin">In Durable and Failed: the source of the snapshot.</param>
/// <param name="File">The snapshot.</param>
/// <param name="Reader">In Read and Gone: the peer that reads the snapshot.</param>
/// <param name="Offset">In Read and Gone: the requested position.</param>
/// <param name="Bytes">In Read: the bytes; they belong to the receiver.</param>
/// <param name="Took">In Durable: the time from the first piece until the snapshot was durable.</param>
/// <param name="Text">In Failed and Damaged: the reason.</param>
/// <param name="CoveredUpTo">In Durable and Damaged: the new value of <see cref="SnapshotFiles.CoveredUpTo"/>.</param>
/// <param name="Newest">In Damaged: the newest undamaged snapshot; the default if there is none.</param>
internal readonly record struct SnapshotEvent(
    SnapshotEventKind Kind, SnapshotOrigin Origin, SnapshotFile File, NodeId Reader = default, long Offset = 0,
    ReadOnlyMemory<byte> Bytes = default, TimeSpan Took = default, string? Text = null,
    Slot CoveredUpTo = default, SnapshotFile Newest = default);

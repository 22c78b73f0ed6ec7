using Synod.Contracts;

namespace Synod.Storage.Snapshots;

/// <summary>
/// The queues between the snapshot files and the core. They are short: a full queue makes the writer wait, which limits
/// the memory for snapshots that are being written.
/// </summary>
/// <param name="wakeFiles">Wakes the owner of the <see cref="SnapshotFiles"/>.</param>
/// <param name="wakeCore">Wakes the core.</param>
internal sealed class SnapshotMailboxes(Action wakeFiles, Action wakeCore)
{
    /// <summary>The most waiting pieces.</summary>
    public const int PiecesMax = 8;

    /// <summary>The most waiting reads.</summary>
    public const int ReadsMax = 16;

    private const int EventsMax = 64;

    /// <summary>Pieces of snapshots that must be written.</summary>
    public Mailbox<SnapshotPiece> Pieces { get; } = new(PiecesMax, wakeFiles);

    /// <summary>Requests for bytes of kept snapshots.</summary>
    public Mailbox<SnapshotRead> Reads { get; } = new(ReadsMax, wakeFiles);

    /// <summary>Events for the core.</summary>
    public Mailbox<SnapshotEvent> Events { get; } = new(EventsMax, wakeCore);
}

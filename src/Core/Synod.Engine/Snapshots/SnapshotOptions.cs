using Synod.Contracts.Messages;

namespace Synod.Engine.Snapshots;

/// <summary>When snapshots are taken, and how much of the journal is kept.</summary>
internal sealed record SnapshotOptions
{
    /// <summary>The number of applied decrees between snapshots.</summary>
    public ulong EveryDecrees { get; init; } = 100_000;

    /// <summary>
    /// A snapshot is also due after so many bytes of decrees, and a state machine that stores itself is flushed. This
    /// limits the journal, and the time of a start.
    /// </summary>
    public long FlushEveryBytes { get; init; } = 256L << 20;

    /// <summary>
    /// A due snapshot waits until the decrees since the last snapshot are this many times as large as that snapshot.
    /// With 0 it waits only for a peer that catches up from a snapshot. Without this limit, snapshots of a large state
    /// could write more bytes than the decrees.
    /// </summary>
    public int JournalPerSnapshotMin { get; init; } = 2;

    /// <summary>After a snapshot of at most this many bytes, the next one does not wait in this way.</summary>
    public long SmallBytesMax { get; init; }

    /// <summary>
    /// The number of decrees before the newest snapshot that stay in the journal, for members that are a little behind.
    /// Everything since the second newest snapshot stays as well.
    /// </summary>
    public ulong TailDecrees { get; init; } = 1_000;

    /// <summary>
    /// The interval at which stored snapshots are checked for damage. The first check is a minute after the start.
    /// </summary>
    public TimeSpan VerifyEvery { get; init; } = TimeSpan.FromHours(6);

    /// <summary>The bytes of one slice when a snapshot is written. One record may exceed it.</summary>
    public int SliceBytes { get; init; } = 64 << 10;

    /// <summary>The bytes of one piece that is sent to a peer.</summary>
    public int PieceBytes { get; init; } = SnapshotPacket.PieceBytesMax;

    /// <summary>
    /// Whether a node builds a second state from its first snapshot and compares it, before the journal is trimmed.
    /// This detects a state machine that cannot read its own snapshots, while the journal still contains all commands.
    /// During the comparison, the state is in memory twice.
    /// </summary>
    public bool TriesFirst { get; init; } = true;

    /// <summary>Throws if the limits are impossible.</summary>
    /// <exception cref="ArgumentException">The message names the setting and its range.</exception>
    public void Validate()
    {
        var problem = this switch
        {
            { EveryDecrees: 0 } => $"{nameof(EveryDecrees)} must be positive",
            { FlushEveryBytes: <= 0 } => $"{nameof(FlushEveryBytes)} must be positive",
            { JournalPerSnapshotMin: < 0 } => $"{nameof(JournalPerSnapshotMin)} must not be negative",
            { VerifyEvery.Ticks: <= 0 } => $"{nameof(VerifyEvery)} must be positive",
            { SliceBytes: <= 0 } => $"{nameof(SliceBytes)} must be positive",
            { PieceBytes: <= 0 or > SnapshotPacket.PieceBytesMax } =>
                $"{nameof(PieceBytes)} must be from 1 to {SnapshotPacket.PieceBytesMax}",
            _ => null,
        };
        if (problem is not null)
        {
            throw new ArgumentException(problem);
        }
    }
}

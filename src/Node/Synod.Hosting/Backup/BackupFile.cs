using Synod.Hosting.Machines;
using Synod.KeyValue.Archives;
using Synod.Node.Backup;
using Synod.Node.Stores.Keys;
using Synod.Node.Stores.Registers;

namespace Synod.Hosting.Backup;

/// <summary>Verifies and restores what <see cref="NodeHost.BackupAsync"/> has written. No node needs to run.</summary>
internal static class BackupFile
{
    /// <summary>More than the writes that a cluster can have taken since a backup.</summary>
    public const long SkippedRevisionsDefault = Epoch.SkippedWithoutClock;

    /// <summary>The most revisions that a restore can skip.</summary>
    public const long SkippedRevisionsMax = long.MaxValue / 4;

    /// <summary>The tokens of Redis locks do not follow higher revisions, so a snapshot cannot raise them.</summary>
    public const long RevisionOfTokensMax = SkippedRounds.RevisionsMax;

    /// <summary>Whether a file begins like a backup. The rest can still be damaged.</summary>
    /// <param name="start">The first bytes of the file.</param>
    public static bool IsOne(ReadOnlySpan<byte> start) => ArchiveHeader.Begins(start);

    /// <summary>Reads a backup to its end, and checks that nothing is missing or damaged.</summary>
    /// <param name="backup">The backup.</param>
    /// <param name="progress">Called after each record.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <exception cref="BackupException">The backup cannot be restored.</exception>
    public static BackupSummary Verify(
        Stream backup, Action<BackupProgress>? progress = null, CancellationToken cancellationToken = default) =>
        new ArchiveReader(backup, progress, cancellationToken).ReadAll(static _ => { });

    /// <summary>
    /// Creates the data directory of one member of a new cluster. Every member needs the same backup. After a
    /// failure, the directory is empty.
    /// </summary>
    /// <param name="backup">The backup. If it can seek, all of it is verified before anything is written.</param>
    /// <param name="options">Name, directory and members of the new cluster.</param>
    /// <param name="skippedRevisions">
    /// The distance between the last saved revision and the first new one. With null, the first start takes a
    /// revision from the clock, which exceeds those of all earlier restores and recoveries.
    /// </param>
    /// <param name="progress">Called after each record of both passes.</param>
    /// <param name="without">The names of stores that the new cluster shall not have.</param>
    /// <param name="cancellationToken">Ends the restore. The directory is empty then.</param>
    /// <exception cref="BackupException">
    /// The backup is damaged, or the directory is not empty or not writable.
    /// </exception>
    public static BackupSummary Restore(
        Stream backup, NodeHostOptions options, long? skippedRevisions = null,
        Action<BackupProgress>? progress = null, IReadOnlyCollection<string>? without = null,
        CancellationToken cancellationToken = default) =>
        RestoreWith(new RestoreChoices(skippedRevisions, without ?? []), backup, options, progress, cancellationToken);

    /// <summary>Creates such a directory from a saved snapshot, which has only the keys.</summary>
    /// <param name="keys">The state in the snapshot.</param>
    /// <param name="options">Name, directory and members of the new cluster.</param>
    /// <param name="skippedRevisions">The distance between the last saved revision and the first new one.</param>
    /// <exception cref="BackupException">The directory is not empty or not writable.</exception>
    public static void RestoreSnapshot(RestorableState keys, NodeHostOptions options, long skippedRevisions) =>
        RestoreKeys(keys, options, skippedRevisions);

    /// <summary>Like <see cref="RestoreSnapshot"/>. Without a bump, the first start takes an epoch.</summary>
    internal static void RestoreKeys(RestorableState keys, NodeHostOptions options, long? bump)
    {
        ArgumentNullException.ThrowIfNull(options);
        NewDirectory.Create(new LocalMachine(), options.ToSettings(), bump, directory => KeysKind.Add(directory, keys));
    }

    /// <summary>Like <see cref="Restore"/>, with all choices.</summary>
    internal static BackupSummary RestoreWith(
        RestoreChoices choices, Stream backup, NodeHostOptions options, Action<BackupProgress>? progress,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(backup);
        ArgumentNullException.ThrowIfNull(options);
        var skippedRevisions = choices.Bump ?? 0;
        ArgumentOutOfRangeException.ThrowIfNegative(skippedRevisions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(skippedRevisions, SkippedRevisionsMax);
        var machine = new LocalMachine();
        NewDirectory.RequireEmpty(machine.Files, options.DataDirectory);
        if (!backup.CanSeek)
        {
            var archive = new ArchiveReader(backup, progress, cancellationToken);
            return Restoration.RunOnce(machine, options.ToSettings(), archive, choices, options.Standby.Find);
        }
        var start = backup.Position;
        return Restoration.Run(machine, options.ToSettings(), Open, choices, options.Standby.Find);

        ArchiveReader Open()
        {
            backup.Position = start;
            return new ArchiveReader(backup, progress, cancellationToken);
        }
    }
}

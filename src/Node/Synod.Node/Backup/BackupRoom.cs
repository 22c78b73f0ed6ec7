namespace Synod.Node.Backup;

/// <summary>A scheduled backup in its folder.</summary>
internal sealed record SavedBackup(BackupName Name, long Bytes);

/// <summary>Decides which old backups make room for the next one, and for the data. See docs/decisions/0122.</summary>
/// <param name="Files">The files of this cluster up to now, the oldest first.</param>
/// <param name="FreeBytes">What the folder can still take.</param>
/// <param name="TotalBytes">The size of its disk.</param>
/// <param name="ReserveBytes">See <see cref="BackupReserve"/>; 0 if the data is on another disk.</param>
internal sealed record BackupRoom(IReadOnlyList<SavedBackup> Files, long FreeBytes, long TotalBytes, long ReserveBytes)
{
    /// <summary>So many files stay, unless the next one would then not fit at all. The newest always stays.</summary>
    public const int KeepMin = 2;

    /// <summary>The next file probably has the size of the newest one. An eighth is added for growth.</summary>
    private long NextBytes => Files is [.., var newest] ? newest.Bytes + (newest.Bytes / 8) : 0;

    /// <summary>A quarter of the data's disk stays free if possible, so that backups cause no alert about it.</summary>
    private long SpareBytes => ReserveBytes > 0 ? Math.Max(ReserveBytes, TotalBytes / 4) : 0;

    /// <summary>How many files of the present size can stay; null before the first one.</summary>
    public long? FilesThatFit => Files is not [.., { Bytes: > 0 }] ? null
        : FitBeside(SpareBytes) > KeepMin ? FitBeside(SpareBytes) : FitBeside(ReserveBytes);

    /// <summary>The files to delete between two backups, because the data or other files have grown.</summary>
    public List<BackupName> ForData() => Surplus(leastBytes: 0, wantedBytes: 0);

    /// <summary>The files to delete before a backup.</summary>
    /// <param name="storedBytes">Roughly the size of the stores.</param>
    /// <param name="failedAtBytes">How much the last attempt wrote, if it ran out of space.</param>
    public List<BackupName> ForNext(long storedBytes, long? failedAtBytes)
    {
        var leastBytes = Math.Min(storedBytes, Files is [.., var newest] ? newest.Bytes : 0);
        if (failedAtBytes is not { } written)
        {
            return Surplus(leastBytes, NextBytes);
        }
        // The quota of a share can be far below the free space that it shows.
        var proved = this with { FreeBytes = Math.Min(FreeBytes, ReserveBytes + written) };
        return proved.Surplus(leastBytes, Math.Max(NextBytes, (2 * written) + 1));
    }

    private long FitBeside(long keptFreeBytes) =>
        Math.Max(0, FreeBytes + Files.Sum(static file => file.Bytes) - keptFreeBytes) / Files[^1].Bytes;

    private List<BackupName> Surplus(long leastBytes, long wantedBytes)
    {
        var forSpare = Oldest(KeepMin, SpareBytes + wantedBytes, SpareBytes + wantedBytes);
        var forReserve = Oldest(1, ReserveBytes + leastBytes, ReserveBytes + wantedBytes);
        return forSpare.Count > forReserve.Count ? forSpare : forReserve;
    }

    /// <summary>Names no file if even all would not help. Otherwise foreign files would cost the history.</summary>
    private List<BackupName> Oldest(int keep, long leastFreeBytes, long wantedFreeBytes)
    {
        var lastWhole = Files.LastOrDefault(static file => !file.Name.LacksContent);
        var free = FreeBytes;
        List<BackupName> surplus = [];
        foreach (var file in Files.SkipLast(keep).Where(file => file != lastWhole))
        {
            if (free < wantedFreeBytes)
            {
                surplus.Add(file.Name);
                free += file.Bytes;
            }
        }
        return free >= leastFreeBytes ? surplus : [];
    }
}

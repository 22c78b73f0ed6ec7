namespace Synod.Node.Backup;

/// <summary>Decides how much space a scheduled backup leaves to the data of its member.</summary>
internal static class BackupReserve
{
    /// <summary>Twice the space at which S3 refuses new content.</summary>
    private const long BaseBytes = 1L << 30;

    /// <summary>Other writes can come between the two measurements of one disk.</summary>
    private const long DriftBytesMax = 64L << 20;

    /// <summary>
    /// The bytes that must stay free in the folder. The figures decide whether both share their space, because two
    /// mounts or two volumes of one pool can do that too.
    /// </summary>
    /// <param name="folder">The disk of the backups.</param>
    /// <param name="data">The disk of the data directory.</param>
    /// <param name="storedBytes">The size of the stores, which need room for their next snapshots.</param>
    public static long BytesOf((long Free, long Total) folder, (long Free, long Total) data, long storedBytes)
    {
        var mayShare = folder.Total == data.Total || Math.Abs(folder.Free - data.Free) <= DriftBytesMax;
        return mayShare ? Math.Min(BaseBytes + Math.Min(storedBytes, data.Total / 10), data.Total / 2) : 0;
    }
}

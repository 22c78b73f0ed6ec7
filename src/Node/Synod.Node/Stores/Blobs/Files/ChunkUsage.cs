namespace Synod.Node.Stores.Blobs.Files;

/// <summary>
/// The bytes of chunk files in each directory. Writes and deletions count at once, and each listing corrects the sum.
/// Any thread may use it.
/// </summary>
internal sealed class ChunkUsage(int directories)
{
    private readonly long[] _bytes = new long[directories];
    private int _isWanted;

    /// <summary>A measurement reads the length of every file, so a node makes none until it needs the sum.</summary>
    public bool IsWanted => Volatile.Read(ref _isWanted) == 1;

    /// <summary>Null until all directories are measured.</summary>
    public long? Bytes => IsMeasured ? _bytes.Sum() : null;

    public bool IsMeasured
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Returns true for the first call.</summary>
    public bool Want() => Interlocked.Exchange(ref _isWanted, 1) == 0;

    public void Add(int directory, long bytes) => Interlocked.Add(ref _bytes[directory], bytes);

    public void Set(int directory, long bytes) => Volatile.Write(ref _bytes[directory], bytes);
}

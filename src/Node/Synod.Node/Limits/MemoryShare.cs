namespace Synod.Node.Limits;

/// <summary>The memory that a <see cref="MemoryLedger"/> gives to one purpose. Any thread may read it.</summary>
internal sealed class MemoryShare
{
    private long _bytesMax;

    /// <summary>Creates a share that belongs to no ledger, and so never changes.</summary>
    public MemoryShare(long bytesMax) => _bytesMax = bytesMax;

    /// <summary>The limit now. It can fall when a further part of the node starts.</summary>
    public long BytesMax
    {
        get => Volatile.Read(ref _bytesMax);
        internal set => Volatile.Write(ref _bytesMax, value);
    }

    /// <summary>Returns the bytes in use, for the metrics; null if the owner does not count them.</summary>
    public Func<long>? Used { get; set; }
}

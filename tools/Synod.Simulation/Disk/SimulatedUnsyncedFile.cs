using Synod.Storage.Disks;

namespace Synod.Simulation.Disk;

/// <summary>
/// A file that is never synced. It outlives a killed process as it is; a loss of power brings back what the kernel
/// wrote out last, which is older.
/// </summary>
internal sealed class SimulatedUnsyncedFile : IUnsyncedFile
{
    private const int WritesBeforeWriteOut = 64;

    private byte[] _cache = [];
    private byte[] _medium = [];
    private int _writes;

    /// <summary>Creates an empty file.</summary>
    public SimulatedUnsyncedFile()
    {
    }

    /// <summary>Creates a file whose first content is durable.</summary>
    internal SimulatedUnsyncedFile(byte[] content) => (_cache, _medium) = (content, [.. content]);

    /// <summary>A planted bug: the end of the process takes what it wrote.</summary>
    public bool EndsWithProcess { get; set; }

    /// <inheritdoc/>
    public int Read(Span<byte> into)
    {
        var count = Math.Min(into.Length, _cache.Length);
        _cache.AsSpan(0, count).CopyTo(into);
        return count;
    }

    /// <inheritdoc/>
    public string? Write(long offset, ReadOnlySpan<byte> bytes)
    {
        var end = (int)offset + bytes.Length;
        if (_cache.Length < end)
        {
            Array.Resize(ref _cache, end);
        }
        bytes.CopyTo(_cache.AsSpan((int)offset));
        if (++_writes % WritesBeforeWriteOut == 0)
        {
            _medium = (byte[])_cache.Clone();
        }
        return null;
    }

    internal void LosePower() => _cache = (byte[])_medium.Clone();

    internal void KillProcess() => _cache = EndsWithProcess ? [] : _cache;

    internal SimulatedUnsyncedFile Clone() => new()
    {
        _cache = (byte[])_cache.Clone(),
        _medium = (byte[])_medium.Clone(),
        EndsWithProcess = EndsWithProcess,
    };
}

using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Synod.Storage.Disks;

namespace Synod.Hosting.Limits;

/// <summary>
/// The file in which the bytes of slow clients wait while other clients need the memory (decision 0034). It has no
/// name, is never synced, and exists only while one of its slots is in use. Any thread may call it.
/// </summary>
/// <param name="directory">The data directory.</param>
/// <param name="log">Gets the reason why the file takes no bytes.</param>
#pragma warning disable CA1001 // The last slot closes the file, and the semaphore has no handle.
internal sealed partial class SpillFile(string directory, ILogger log)
#pragma warning restore CA1001
{
    public const int SlotBytes = 64 << 10;

    /// <summary>The file leaves this much of the disk to the journals, and at least as much as it has itself.</summary>
    private const long FreeBytesMin = 256L << 20;

    /// <summary>The file grows by this many slots after each look at the free space.</summary>
    private const int SlotsPerGrowth = 64;

    /// <summary>One call at a time uses the disk. Otherwise a hanging disk would block the thread pool.</summary>
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _gate = new();
    private readonly Stack<int> _free = new();
    private SafeFileHandle? _file;
    private int _slots;
    private bool _hasFailed;

    /// <summary>The bytes of the slots in use.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return (long)(_slots - _free.Count) * SlotBytes;
            }
        }
    }

    /// <summary>Writes into a slot, or into a new one if that is null.</summary>
    /// <returns>The slot; null if the disk is full or fails.</returns>
    public async ValueTask<int?> TryWriteAsync(int? slot, int offset, ReadOnlyMemory<byte> bytes)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        int? taken = null;
        try
        {
            taken = slot ?? TakeSlot();
            RandomAccess.Write(_file!, bytes.Span, ((long)taken * SlotBytes) + offset);
            _hasFailed = false;
            return taken;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            if (slot is null && taken is { } unused)
            {
                Free(unused);
            }
            if (!_hasFailed)
            {
                _hasFailed = true;
                LogFailure(log, e.Message);
            }
            return null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Reads the start of a slot, and returns the number of bytes.</summary>
    /// <exception cref="IOException">The disk fails.</exception>
    public async ValueTask<int> ReadAsync(int slot, Memory<byte> into)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            return RandomAccess.Read(_file!, into.Span, (long)slot * SlotBytes);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>No call may use the slot now or later.</summary>
    public void Free(int slot)
    {
        SafeFileHandle? unused = null;
        lock (_gate)
        {
            _free.Push(slot);
            if (_free.Count == _slots)
            {
                unused = _file;
                _file = null;
                _slots = 0;
                _free.Clear();
            }
        }
        unused?.Dispose();
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Slow clients keep their memory and can delay others, because their bytes cannot wait on the disk: "
            + "{Reason}")]
    private static partial void LogFailure(ILogger logger, string reason);

    private int TakeSlot()
    {
        lock (_gate)
        {
            if (_free.TryPop(out var slot))
            {
                return slot;
            }
        }
        if (DiskSpace.Of(directory).FreeBytes < Math.Max(FreeBytesMin, Bytes))
        {
            throw new IOException($"{directory} has too little free space");
        }
        lock (_gate)
        {
            _file ??= Create();
            for (var added = SlotsPerGrowth - 1; added >= 0; added--)
            {
                _free.Push(_slots + added);
            }
            _slots += SlotsPerGrowth;
            return _free.Pop();
        }
    }

    /// <summary>A start removes the files with this ending, if the process ends before the deletion.</summary>
    private SafeFileHandle Create()
    {
        var path = Path.Combine(directory, $"spill-{Guid.NewGuid():N}.new");
        var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        return file;
    }
}

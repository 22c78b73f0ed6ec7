using Synod.Hosting.Http;
using Synod.Node.Backup;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>Writes a scheduled backup to its file, and fails before it takes the space that the data needs.</summary>
/// <param name="file">The file, which stays open.</param>
/// <param name="measure">Returns the free bytes of its disk, and how many of them must stay free.</param>
internal sealed class ReservingStream(Stream file, Func<BackupRoom> measure) : SequentialStream
{
    private const int MeasureEveryBytes = 1 << 20;

    private long _allowedBytes;
    private long _writtenBytes;

    public override bool CanWrite => true;

    /// <summary>The bytes that it had taken when it ran out of space; otherwise null.</summary>
    public long? OutOfSpaceAt { get; private set; }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(RunAsync(() => AppendAsync(buffer, cancellationToken), cancellationToken));

    /// <summary>Writes the last bytes, which can be the ones that do not fit.</summary>
    public Task EndAsync(CancellationToken cancellation) => RunAsync(() => file.FlushAsync(cancellation), cancellation);

    /// <summary>A mount that hangs ignores a cancellation, but the stores must release their old versions.</summary>
    private async Task RunAsync(Func<Task> step, CancellationToken cancellation)
    {
        try
        {
            await Task.Run(step, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (IOException e) when (DiskErrors.IsOutOfSpace(e))
        {
            OutOfSpaceAt = _writtenBytes;
            throw;
        }
    }

    private async Task AppendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (bytes.Length > _allowedBytes)
        {
            await file.FlushAsync(cancellation).ConfigureAwait(false);
            var room = measure();
            _allowedBytes = Math.Max(bytes.Length, MeasureEveryBytes);
            if (room.ReserveBytes > 0 && room.FreeBytes - _allowedBytes < room.ReserveBytes)
            {
                OutOfSpaceAt = _writtenBytes;
                throw new IOException(
                    $"it would leave less than {room.ReserveBytes >> 20} MiB free for the data. Free or add space, or "
                    + "move the folder of the backups to another disk");
            }
        }
        _allowedBytes -= bytes.Length;
        await file.WriteAsync(bytes, cancellation).ConfigureAwait(false);
        _writtenBytes += bytes.Length;
    }
}

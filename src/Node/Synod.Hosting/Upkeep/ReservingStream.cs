using Synod.Hosting.Http;

namespace Synod.Hosting.Upkeep;

/// <summary>Writes a scheduled backup to its file, and fails before it takes the space that the data needs.</summary>
/// <param name="file">The file, which stays open.</param>
/// <param name="measure">Returns the free bytes of its disk, and how many of them must stay free.</param>
internal sealed class ReservingStream(Stream file, Func<(long Free, long Reserve)> measure) : SequentialStream
{
    private const int MeasureEveryBytes = 1 << 20;

    private long _allowedBytes;

    public override bool CanWrite => true;

    /// <summary>A mount that hangs ignores a cancellation, but the stores must release their old versions.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        new(Task.Run(() => AppendAsync(buffer, cancellationToken), cancellationToken).WaitAsync(cancellationToken));

    private async Task AppendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (bytes.Length > _allowedBytes)
        {
            await file.FlushAsync(cancellation).ConfigureAwait(false);
            var (free, reserve) = measure();
            _allowedBytes = Math.Max(bytes.Length, MeasureEveryBytes);
            if (reserve > 0 && free - _allowedBytes < reserve)
            {
                throw new IOException(
                    $"it would leave less than {reserve >> 20} MiB free for the data. Delete old backups, or move "
                    + "their folder to another disk");
            }
        }
        _allowedBytes -= bytes.Length;
        await file.WriteAsync(bytes, cancellation).ConfigureAwait(false);
    }
}

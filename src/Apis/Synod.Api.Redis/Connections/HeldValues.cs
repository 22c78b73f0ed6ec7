using System.Diagnostics;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// The values that one connection has read and not yet written, in the memory for the answers of all connections.
/// </summary>
internal sealed class HeldValues(ByteBudget answers)
{
    /// <summary>The budget does not count shorter values, so other clients get them when it is used up.</summary>
    private const int SmallBytes = 4096;

    /// <summary>A client that does not read is disconnected sooner. After this time, a read gets TRYAGAIN.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    private long _bytes;
    private long? _waitsSince;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Whether the time for waiting is over. Only <see cref="EndWait"/> renews it.</summary>
    public bool HasWaitedTooLong => _waitsSince is { } since && Stopwatch.GetElapsedTime(since) > WaitMax;

    /// <summary>Reserves memory for a value until <see cref="Release"/>. Any thread may call this method.</summary>
    /// <param name="bytes">The length of the value.</param>
    /// <param name="isOfPipeline">
    /// Whether several commands run together. They can run in smaller groups, so they leave the last quarter to others.
    /// </param>
    public bool TryHold(long bytes, bool isOfPipeline)
    {
        if (bytes <= SmallBytes)
        {
            return true;
        }
        var fits = isOfPipeline
            ? !answers.IsShortWithout(-bytes) && answers.TryTake(bytes) : answers.TryTakeMore(bytes, Bytes);
        if (fits)
        {
            Interlocked.Add(ref _bytes, bytes);
            return true;
        }
        if (answers.Bytes - Bytes > answers.BytesMax / 2)
        {
            answers.Want();
        }
        return false;
    }

    public void Release(long bytes)
    {
        if (bytes > SmallBytes)
        {
            answers.Return(bytes);
            Interlocked.Add(ref _bytes, -bytes);
        }
    }

    /// <summary>Frees the memory of all values, because the connection has ended.</summary>
    public void ReleaseAll() => answers.Return(Interlocked.Exchange(ref _bytes, 0));

    /// <summary>Waits until the values of one command fit. Other clients can still take the memory first.</summary>
    public async Task WaitForRoomAsync(long bytes, CancellationToken cancellation)
    {
        _waitsSince ??= Stopwatch.GetTimestamp();
        while (!HasWaitedTooLong)
        {
            await Task.Delay(CheckInterval, cancellation).ConfigureAwait(false);
            if (TryHold(bytes, isOfPipeline: false))
            {
                Release(bytes);
                return;
            }
        }
    }

    public void EndWait() => _waitsSince = null;
}

using System.Collections.Concurrent;
using System.Net;

namespace Synod.Hosting.Security;

/// <summary>
/// Slows down the guessing of passwords. The logins of one address and name wait in one queue, and each failure stops
/// that queue for twice as long. So parallel attempts gain nothing, and a user elsewhere is not locked out.
/// </summary>
internal sealed class LoginThrottle(TimeProvider time)
{
    /// <summary>Addresses are hashed to this many queues, which limits the memory.</summary>
    private const int QueuesMax = 4096;

    /// <summary>One address can keep only this many hashes waiting, however many names it tries.</summary>
    private const int QueuesPerAddress = 8;

    private static readonly TimeSpan DelayFirst = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(2);

    /// <summary>Only time ends the delays. Otherwise a login with a known password could end them for another.</summary>
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<uint, LoginQueue> _queues = new();

    public async Task<bool> AttemptAsync(
        IPAddress? address, string name, Func<Task<bool>> verify, CancellationToken cancellation)
    {
        var hash = HashCode.Combine(address, (uint)name.GetHashCode(StringComparison.Ordinal) % QueuesPerAddress);
        var queue = _queues.GetOrAdd((uint)hash % QueuesMax, static _ => new LoginQueue(new SemaphoreSlim(1)));
        await queue.Turn.WaitAsync(cancellation).ConfigureAwait(false);
        var isRight = false;
        try
        {
            isRight = await verify().ConfigureAwait(false);
            return isRight;
        }
        finally
        {
            if (!isRight)
            {
                // The delay cannot be cancelled. Otherwise a client could disconnect and try the next password.
                await Task.Delay(NextDelay(queue), time, CancellationToken.None).ConfigureAwait(false);
            }
            queue.Turn.Release();
        }
    }

    private TimeSpan NextDelay(LoginQueue queue)
    {
        var doubled = time.GetElapsedTime(queue.FailedAt) < ForgetAfter ? 2 * queue.Delay.Ticks : 0;
        queue.FailedAt = time.GetTimestamp();
        return queue.Delay = TimeSpan.FromTicks(Math.Clamp(doubled, DelayFirst.Ticks, DelayMax.Ticks));
    }

    private sealed record LoginQueue(SemaphoreSlim Turn)
    {
        public long FailedAt { get; set; }

        public TimeSpan Delay { get; set; }
    }
}

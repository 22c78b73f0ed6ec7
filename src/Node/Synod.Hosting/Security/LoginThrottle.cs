using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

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

    /// <summary>
    /// The most logins in a queue after a failure. Otherwise waiting guesses would use all open calls of the node.
    /// </summary>
    private const int WaitingMax = 8;

    /// <summary>One IPv6 host can use all addresses that begin with the same bytes.</summary>
    private const int NetworkBytes = 8;

    private static readonly TimeSpan DelayFirst = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(2);

    /// <summary>Only time ends the delays. Otherwise a login with a known password could end them for another.</summary>
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<uint, LoginQueue> _queues = new();

    /// <summary>Whether the password is right; null if it is not checked, because the queue is full.</summary>
    public async Task<bool?> AttemptAsync(
        IPAddress? address, string name, Func<Task<bool>> verify, CancellationToken cancellation)
    {
        var hash = HashCode.Combine(
            NetworkOf(address), (uint)name.GetHashCode(StringComparison.Ordinal) % QueuesPerAddress);
        var queue = _queues.GetOrAdd((uint)hash % QueuesMax, static _ => new LoginQueue(new SemaphoreSlim(1)));
        if (!await TryEnterAsync(queue, cancellation).ConfigureAwait(false))
        {
            return null;
        }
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

    private static IPAddress? NetworkOf(IPAddress? address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? new IPAddress([.. address.GetAddressBytes().AsSpan(0, NetworkBytes), .. new byte[NetworkBytes]])
            : address;

    private async Task<bool> TryEnterAsync(LoginQueue queue, CancellationToken cancellation)
    {
        if (IsFull(queue))
        {
            return false;
        }
        queue.AddWaiting(1);
        try
        {
            await queue.Turn.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            queue.AddWaiting(-1);
        }
        if (!IsFull(queue))
        {
            return true;
        }
        queue.Turn.Release(); // These logins arrived before the first failure.
        return false;
    }

    private bool IsFull(LoginQueue queue) => queue.Waiting >= WaitingMax
        && queue.Delay > TimeSpan.Zero && time.GetElapsedTime(queue.FailedAt) < ForgetAfter;

    private TimeSpan NextDelay(LoginQueue queue)
    {
        var doubled = time.GetElapsedTime(queue.FailedAt) < ForgetAfter ? 2 * queue.Delay.Ticks : 0;
        queue.FailedAt = time.GetTimestamp();
        return queue.Delay = TimeSpan.FromTicks(Math.Clamp(doubled, DelayFirst.Ticks, DelayMax.Ticks));
    }

    private sealed record LoginQueue(SemaphoreSlim Turn)
    {
        private int _waiting;

        public int Waiting => Volatile.Read(ref _waiting);

        public long FailedAt { get; set; }

        public TimeSpan Delay { get; set; }

        public void AddWaiting(int count) => Interlocked.Add(ref _waiting, count);
    }
}

using System.Diagnostics;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Node.Limits;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Limits the memory of large answers: of each one, and of all together. Small answers are not counted, so they are sent
/// even if the budget is used up. A second instance limits requests that have not arrived completely.
/// </summary>
/// <param name="share">All large answers together may use this many bytes.</param>
/// <param name="answerBytesMax">The most memory of one answer.</param>
internal sealed class AnswerBudget(MemoryShare share, Func<long> answerBytesMax) : ByteBudget(share)
{
    /// <summary>The maximum length of a small answer, which the budget does not count.</summary>
    public const int SmallBytes = 64 * 1024;

    private static readonly TimeSpan RoomCheckInterval = TimeSpan.FromMilliseconds(20);

    private long _shortages;
    private int _isStarving;

    public AnswerBudget(long bytesMax, long answerBytesMax)
        : this(new MemoryShare(bytesMax), () => answerBytesMax)
    {
    }

    /// <summary>The most memory of one answer.</summary>
    public long AnswerBytesMax => Math.Min(BytesMax, answerBytesMax());

    /// <summary>The maximum length of one answer, including the parts that stay in the store.</summary>
    public long LengthMax { get; init => field = Math.Min(value, field); } = GrpcFrame.AnswerBytesMax;

    /// <summary>While memory is short, a client must send or read within this time.</summary>
    public TimeSpan BlockingMax { get; init; } = StallRule.BlockingMaxDefault;

    public long Shortages => Interlocked.Read(ref _shortages);

    /// <summary>Called when bytes become free after <see cref="MarkStarving"/>.</summary>
    public Action? RoomAgain { get; set; }

    /// <summary>
    /// Records that something waits for memory. Check the free bytes again after this call, because memory may
    /// have become free just before it.
    /// </summary>
    public void MarkStarving()
    {
        Interlocked.Increment(ref _shortages);
        Interlocked.Exchange(ref _isStarving, 1);
    }

    /// <summary>Reserves bytes if they are free.</summary>
    public override bool TryTake(long bytes)
    {
        if (base.TryTake(bytes))
        {
            return true;
        }
        MarkStarving();
        return false;
    }

    /// <summary>
    /// Waits until a client has read its answer. Without the time limit, clients that never read would keep memory that
    /// other clients need.
    /// </summary>
    /// <param name="sending">Ends when the client has read the answer, or when the call has ended.</param>
    /// <param name="abort">Aborts the call if the client is too slow.</param>
    /// <param name="stalledMax">The time limit even with enough memory; null for none.</param>
    public async Task<T> WaitForClientAsync<T>(Task<T> sending, Action abort, TimeSpan? stalledMax = null)
    {
        if (!sending.IsCompleted
            && !await RuleFor(Shortages).TryWaitAsync(sending, TimeProvider.System).ConfigureAwait(false))
        {
            abort();
        }
        return await sending.ConfigureAwait(false);

        StallRule RuleFor(long shortages) => new(() => WasShortSince(shortages))
        {
            BlockingMax = BlockingMax,
            StalledMax = stalledMax ?? TimeSpan.MaxValue,
        };
    }

    /// <summary>
    /// Waits until bytes are free, without taking them. The time limit outlasts clients that do not read.
    /// </summary>
    /// <param name="bytes">The bytes.</param>
    /// <param name="since">The <see cref="Stopwatch"/> timestamp of the caller's first wait.</param>
    /// <param name="isAbandoned">Ends the wait.</param>
    /// <returns>False if the wait has ended without room.</returns>
    public async Task<bool> WaitForRoomAsync(long bytes, long since, Func<bool> isAbandoned)
    {
        while (!isAbandoned() && Stopwatch.GetElapsedTime(since) < BlockingMax + StallRule.BlockingMaxDefault)
        {
            MarkStarving();
            await Task.Delay(RoomCheckInterval).ConfigureAwait(false);
            if (FreeBytes >= bytes)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Whether a client has lacked memory since <see cref="Shortages"/> had this value. A flag would be reset too
    /// early, because a refused request frees its own bytes.
    /// </summary>
    public bool WasShortSince(long shortages) => Shortages != shortages && FreeBytes < AnswerBytesMax;

    /// <summary>Frees bytes.</summary>
    public override void Return(long bytes)
    {
        base.Return(bytes);
        if (Volatile.Read(ref _isStarving) == 1 && Interlocked.Exchange(ref _isStarving, 0) == 1)
        {
            RoomAgain?.Invoke();
        }
    }
}

/// <summary>
/// The bytes of one buffer in a budget. If an exception prevents <see cref="GiveBack"/>, the finalizer frees the bytes.
/// </summary>
internal sealed class BudgetShare(AnswerBudget budget)
{
    private long _bytes;

    ~BudgetShare() => GiveBack();

    /// <summary>Reserves the bytes for a larger buffer.</summary>
    public bool TryGrowTo(long bytes)
    {
        if (bytes > budget.AnswerBytesMax || !budget.TryTake(bytes - _bytes))
        {
            return false;
        }
        _bytes = bytes;
        return true;
    }

    /// <summary>Frees all bytes.</summary>
    public void GiveBack()
    {
        if (_bytes > 0)
        {
            budget.Return(_bytes);
            _bytes = 0;
        }
    }
}

/// <summary>An answer needs more memory than allowed, or than is free at the moment.</summary>
internal sealed class AnswerTooLargeException(long bytes)
    : Exception($"An answer of {bytes} bytes or more is too large for this member.")
{
    /// <summary>The minimum length that the answer would have had.</summary>
    public long Bytes => bytes;
}

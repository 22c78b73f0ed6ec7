using Synod.Hosting.Limits;

namespace Synod.Hosting.Serving;

/// <summary>
/// Decides when the bytes of a transfer leave the memory, by one rule for all APIs (decision 0034): their client has
/// let them wait, and their budget is short.
/// </summary>
internal sealed class SlowClientRule(ByteBudget budget, TimeProvider time)
{
    /// <summary>The sum of the waits. A request can wait for this long behind each slow one that came before.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(25);

    private TimeSpan _waited;

    /// <summary>Whether the earlier waits suffice, so that the bytes must leave before they grow further.</summary>
    public bool IsOverdue => _waited >= Patience && budget.IsShort;

    /// <summary>Returns false when the task has ended, and true if the bytes must leave before.</summary>
    public async ValueTask<bool> MustSpillAsync(Task client)
    {
        if (budget.Spill is null || client.IsCompleted)
        {
            return false;
        }
        var began = time.GetTimestamp();
        await Task.WhenAny(client, budget.WhenShort()).ConfigureAwait(false);
        if (Patience - _waited - time.GetElapsedTime(began) is { Ticks: > 0 } left)
        {
            await client.WaitAsync(left, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _waited += time.GetElapsedTime(began);
        return !client.IsCompleted;
    }
}

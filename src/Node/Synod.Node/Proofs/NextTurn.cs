namespace Synod.Node.Proofs;

/// <summary>Shows that an actor still has turns. It serves one caller at a time.</summary>
internal sealed class NextTurn
{
    private TaskCompletionSource<bool>? _waiting;

    /// <param name="wake">Wakes the actor.</param>
    public Task<bool> AwaitAsync(Action wake)
    {
        var waiting = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _waiting, waiting);
        wake();
        return waiting.Task;
    }

    /// <summary>The actor calls it in each turn.</summary>
    public void Reached()
    {
        if (Volatile.Read(ref _waiting) is not null)
        {
            Interlocked.Exchange(ref _waiting, null)?.SetResult(true);
        }
    }
}

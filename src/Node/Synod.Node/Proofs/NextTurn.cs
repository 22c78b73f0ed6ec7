namespace Synod.Node.Proofs;

/// <summary>Shows that an actor still completes its turns. It serves one caller at a time.</summary>
internal sealed class NextTurn
{
    private Caller? _waiting;
    private Caller? _ofLastTurn;

    private sealed record Caller(Action Wake, TaskCompletionSource<bool> End);

    /// <summary>Ends in the turn after the next, so that its time includes a whole turn.</summary>
    /// <param name="wake">Wakes the actor.</param>
    public Task<bool> AwaitAsync(Action wake)
    {
        var caller = new Caller(wake, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Interlocked.Exchange(ref _waiting, caller);
        wake();
        return caller.End.Task;
    }

    /// <summary>The actor calls it in each turn.</summary>
    public void Reached()
    {
        _ofLastTurn?.End.SetResult(true);
        _ofLastTurn = null;
        if (Volatile.Read(ref _waiting) is not null)
        {
            _ofLastTurn = Interlocked.Exchange(ref _waiting, null);
            _ofLastTurn?.Wake();
        }
    }
}

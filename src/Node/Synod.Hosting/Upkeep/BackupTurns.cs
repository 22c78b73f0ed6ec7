namespace Synod.Hosting.Upkeep;

/// <summary>
/// Lets a scheduled backup give way to a requested one, because a node writes one at a time. All members begin at the
/// same full hour as the scripts of operators, which would otherwise find each of them busy. Any thread may use it.
/// </summary>
internal sealed class BackupTurns
{
    private readonly Lock _gate = new();
    private int _requests;
    private (TaskCompletionSource Wanted, Task Ended)? _scheduled;

    public async Task<T> RunRequestedAsync<T>(Func<Task<T>> write, CancellationToken cancellation)
    {
        Task free;
        lock (_gate)
        {
            _requests++;
            _scheduled?.Wanted.TrySetResult();
            free = _scheduled?.Ended ?? Task.CompletedTask;
        }
        try
        {
            await free.WaitAsync(cancellation).ConfigureAwait(false);
            return await write().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _requests--;
            }
        }
    }

    /// <summary>One caller at a time may use it.</summary>
    /// <exception cref="BackupGaveWayException">A requested backup has taken the turn.</exception>
    public async Task RunScheduledAsync(Func<CancellationToken, Task> write, CancellationToken stop)
    {
        var wanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var turn = CancellationTokenSource.CreateLinkedTokenSource(stop);
        lock (_gate)
        {
            if (_requests > 0)
            {
                throw new BackupGaveWayException();
            }
            _scheduled = (wanted, ended.Task);
        }
        try
        {
            var writing = write(turn.Token);
            var first = await Task.WhenAny(writing, wanted.Task).ConfigureAwait(false);
            if (first != writing)
            {
                await turn.CancelAsync().ConfigureAwait(false);
            }
            await writing.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (wanted.Task.IsCompleted)
        {
            throw new BackupGaveWayException();
        }
        finally
        {
            ended.SetResult();
        }
    }
}

internal sealed class BackupGaveWayException() : OperationCanceledException("a requested backup goes first");

using System.Diagnostics;
using System.Security.Cryptography;
using Synod.Client;
using Synod.Engine.Requests;
using Synod.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;

namespace Synod;

/// <summary>
/// Carries out the commands of this instance for one typed state. It runs those that wait on the local replica, sends
/// their changes as one transaction, and runs them again after a conflict. One transaction is under way at a time.
/// </summary>
internal sealed class TypedWriter(
    HostedState state, Func<byte[], ClientCommandId, Task<(bool Done, Failure? Failure)>> commit, TimeSpan timeout)
{
    private const int WaitingMax = 16_384;
    private const int CommandsPerTransactionMax = 1024;

    private readonly Lock _gate = new();
    private readonly LinkedList<Call> _calls = [];
    private readonly ulong _writer = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private readonly GroupRequests _requests = state.Requests;
    private readonly SlowCommands _slow = new(state.Requests.Timeout, state.Log);
    private bool _isRunning;

    /// <summary>The last command of the client session; null until one is open.</summary>
    private ClientCommandId? _last;

    /// <summary>The conflicts since the last commit. They outlast a call, so that no instance starves.</summary>
    private uint _conflicts;

    private long _attemptBegan;

    public async Task<object?> ExecuteAsync(IWork command, Activity? span, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var call = new Call(command);
        LinkedListNode<Call> place;
        lock (_gate)
        {
            if (_calls.Count >= WaitingMax)
            {
                throw new SynodException(_requests.ReasonOf(Failure.TooManyRequests) + _slow.Since(call.Began));
            }
            place = _calls.AddLast(call);
            if (!_isRunning)
            {
                _isRunning = true;
                // Without the execution context of this caller, because the loop also runs the commands of others.
                ThreadPool.UnsafeQueueUserWorkItem(static writer => _ = writer.RunAsync(), this, preferLocal: false);
            }
        }
        await ((Task)call.Result.Task.WaitAsync(timeout, cancellationToken))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _calls.Remove(place);
            if (cancellationToken.IsCancellationRequested)
            {
                call.Result.TrySetCanceled(cancellationToken);
            }
            else if (!call.HasEnded)
            {
                Fail([call], Failure.TimedOut);
            }
        }
        span?.SetTag(StateTraces.Attempts, call.Attempts);
        return await call.Result.Task.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        while (Waiting() is { Count: > 0 } calls)
        {
            try
            {
                await AttemptAsync(calls).ConfigureAwait(false);
                // The answered callers run first. Otherwise their next commands would wait for two transactions.
                await Task.Yield();
            }
#pragma warning disable CA1031 // The callers get the exception, and the loop must serve later ones.
            catch (Exception e)
#pragma warning restore CA1031
            {
                calls.ForEach(call => call.Result.TrySetException(
                    new SynodException($"{_requests.Name} has failed", e) { IsOutcomeUnknown = call.IsSent }));
            }
        }
    }

    private List<Call> Waiting()
    {
        lock (_gate)
        {
            List<Call> calls = [.. _calls.Where(static call => !call.HasEnded).Take(CommandsPerTransactionMax)];
            _isRunning = calls.Count > 0;
            return calls;
        }
    }

    private async Task AttemptAsync(List<Call> calls)
    {
        if (_last is null)
        {
            var (session, refusal) = await _requests.OpenSessionAsync().ConfigureAwait(false);
            if (refusal is not null)
            {
                Fail(calls, refusal.Value);
                return;
            }
            _last = new ClientCommandId(session, 0);
        }
        _attemptBegan = Stopwatch.GetTimestamp();
        var (replica, failure) = await _requests.AwaitLeaderAsync().ConfigureAwait(false);
        if (failure is not null)
        {
            Fail(calls, failure.Value);
            return;
        }
        var builder = new TransactionBuilder(replica!, replica!.Rows, _writer, _conflicts, state.Upkeep.Rules);
        List<Attempt> attempts = [];
        while (attempts.Count < calls.Count && _slow.TryAdd(builder, calls[attempts.Count].Command, out var attempt))
        {
            calls[attempts.Count].Attempts++;
            attempts.Add(attempt);
        }
        calls = calls[..attempts.Count];
        if (TryMarkSent(calls) && await CommitAsync(builder.Transaction, calls).ConfigureAwait(false))
        {
            foreach (var (call, attempt) in calls.Zip(attempts))
            {
                Conclude(call, attempt);
            }
        }
    }

    private void Conclude(Call call, Attempt committed)
    {
        if (committed.Error is { } error)
        {
            call.Result.TrySetException(error is StateFullException full ? state.Refusal(full) : error);
        }
        else
        {
            call.Result.TrySetResult(committed.Answer);
        }
    }

    /// <summary>False if a caller has left. It was told that its command is not done, so it must not be sent.</summary>
    private bool TryMarkSent(List<Call> calls)
    {
        lock (_gate)
        {
            var isWanted = !calls.Exists(static call => call.HasEnded);
            calls.ForEach(call => call.IsSent = isWanted);
            return isWanted;
        }
    }

    /// <summary>Resends until the outcome is known, or no caller waits. The session applies it once.</summary>
    private async Task<bool> CommitAsync(Transaction transaction, List<Call> calls)
    {
        var bytes = transaction.ToBytes();
        var id = _last = _last! with { Sequence = _last.Sequence + 1 };
        for (var mayBeApplied = false; ; mayBeApplied = true)
        {
            var (isCommitted, failure) = await commit(bytes, id).ConfigureAwait(false);
            if (isCommitted)
            {
                _conflicts = 0;
                return true;
            }
            if (failure is Failure.TimedOut or Failure.Stopped && !calls.TrueForAll(static call => call.HasEnded))
            {
                continue;
            }
            // The table of sessions replaces idle ones.
            var isForgotten = failure == Failure.OutcomeForgotten;
            _last = isForgotten ? null : _last;
            if (failure is null)
            {
                _conflicts = ConflictsAfterAttempt();
                state.CountConflict(transaction);
            }
            var isNotDone = failure is null
                || (!mayBeApplied && (isForgotten || GroupRequests.IsNotDone(failure.Value)));
            lock (_gate)
            {
                calls.ForEach(call => call.IsSent = !isNotDone);
            }
            if (failure is not null && !(isForgotten && isNotDone))
            {
                Fail(calls, failure.Value);
            }
            return false;
        }
    }

    /// <summary>
    /// An attempt counts once for each millisecond. Otherwise a fast writer would use up the priority of a slow one
    /// during each of its attempts. The limit keeps a writer that has left from making the calls of others time out.
    /// </summary>
    private uint ConflictsAfterAttempt() => Math.Max(_conflicts + 1, uint.CreateSaturating(Math.Min(
        _conflicts + Stopwatch.GetElapsedTime(_attemptBegan).TotalMilliseconds,
        _requests.Timeout.TotalMilliseconds / 2)));

    private void Fail(List<Call> calls, Failure failure)
    {
        var reason = _requests.ReasonOf(failure);
        calls.ForEach(call => call.Result.TrySetException(
            new SynodException(reason + _slow.Since(call.Began)) { IsOutcomeUnknown = call.IsSent }));
    }

    private sealed class Call(IWork command)
    {
        public IWork Command { get; } = command;

        public long Began { get; } = Stopwatch.GetTimestamp();

        public int Attempts { get; set; }

        public TaskCompletionSource<object?> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasEnded => Result.Task.IsCompleted;

        /// <summary>Whether a transaction with this command may be committed.</summary>
        public bool IsSent { get; set; }
    }
}

using Synod.Paxos;

namespace Synod.Hosting.Threads;

/// <summary>
/// Runs the frequent checks of a node on one thread. Each is due at the multiples of its interval, so they share their
/// wake-ups. A timer of the runtime would wake its own thread and several of the pool for every check.
/// </summary>
/// <remarks>The thread ends with the last check, so there is nothing to dispose.</remarks>
internal sealed class SharedTicks(MonotonicClock clock)
{
    private readonly object _gate = new();
    private Check[] _checks = [];
    private bool _hasThread;
    private bool _hasNews;

    /// <summary>See <see cref="Node.Machines.Machine.PollAsync"/>.</summary>
    public async Task PollAsync(TimeSpan interval, Func<bool> isMet, CancellationToken stop)
    {
        var check = new Check(interval, isMet, clock.Now, stop);
        Add(check);
        // Only the thread ends a check. Otherwise it could still run after its owner has stopped.
        using var registration = stop.Register(Wake);
        await check.Ended.ConfigureAwait(false);
    }

    private void Add(Check check)
    {
        lock (_gate)
        {
            if (!_hasThread)
            {
                new Thread(Run) { Name = "checks", IsBackground = true }.UnsafeStart();
                _hasThread = true;
            }
            _checks = [.. _checks, check];
            Wake();
        }
    }

    private void Wake()
    {
        lock (_gate)
        {
            _hasNews = true;
            Monitor.Pulse(_gate);
        }
    }

    private void Run()
    {
        for (var due = clock.Now; SleepUntil(due) is { } checks;)
        {
            var now = clock.Now;
            due = Instant.Never;
            foreach (var check in checks)
            {
                check.Turn(now);
                if (check.Ended.IsCompleted)
                {
                    Remove(check);
                }
                due = Instant.Min(due, check.Due);
            }
        }
    }

    private void Remove(Check ended)
    {
        lock (_gate)
        {
            _checks = Array.FindAll(_checks, check => check != ended);
            _hasNews = true;
        }
    }

    /// <summary>Returns the checks; null if the thread must end.</summary>
    private Check[]? SleepUntil(Instant due)
    {
        lock (_gate)
        {
            if (!_hasNews)
            {
                // A wait has whole milliseconds. Rounding down would need a second wake-up for the rest.
                var milliseconds = Math.Ceiling((due - clock.Now).TotalMilliseconds);
                Monitor.Wait(_gate, (int)Math.Clamp(milliseconds, 0, int.MaxValue));
            }
            _hasNews = false;
            _hasThread = _checks.Length > 0;
            return _hasThread ? _checks : null;
        }
    }

    private sealed class Check(TimeSpan interval, Func<bool> isMet, Instant begun, CancellationToken stop)
    {
        // The caller continues on the pool, because it may block.
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Instant Due { get; private set; } = NextMultiple(interval, begun);

        public Task Ended => _ended.Task;

        public void Turn(Instant now)
        {
            if (stop.IsCancellationRequested)
            {
                _ended.SetCanceled(stop);
            }
            else if (now >= Due)
            {
                Due = NextMultiple(interval, now);
                Look();
            }
        }

        private static Instant NextMultiple(TimeSpan interval, Instant now)
        {
            var nanoseconds = interval.Ticks * TimeSpan.NanosecondsPerTick;
            return new Instant((now.Nanoseconds / nanoseconds + 1) * nanoseconds);
        }

        private void Look()
        {
            try
            {
                if (isMet())
                {
                    _ended.SetResult();
                }
            }
#pragma warning disable CA1031 // The caller gets the exception, and the other checks go on.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _ended.SetException(e);
            }
        }
    }
}

using Synod.Node.Stores.Registers.Calls;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Embedding.Tests.Leaderless;

/// <summary>One register that never expires, and one processor for functions, in simulated time.</summary>
internal sealed class SteppedHost : TimeProvider, ICallHost, IRegisterNode, ILockTerm
{
    private readonly PriorityQueue<Action, (TimeSpan Due, long Order)> _events = new();
    private readonly Queue<Action> _functions = new();
    private readonly WaitingPlaces _places =
        new(TimeSpan.FromMilliseconds(1), static _ => default, static (_, _) => false);
    private readonly Random _random = new(1);
    private RegisterView _register = new(null, 0, 1, null);
    private TaskCompletionSource _posted = new();
    private TimeSpan _now;
    private long _order;

    public int Changes { get; private set; }

    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Decides how the next request fails.</summary>
    public Func<RegisterFailure?> Failure { get; set; } = static () => null;

    public TimeProvider Time => this;

    public TimeSpan RequestTimeout => TimeSpan.FromSeconds(5);

    public IRegisterNode Voter => this;

    public VoterCalls? OtherVoters => null;

    public string? Fault => null;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShot(() => callback(state));
        After(dueTime, timer.Fire);
        return timer;
    }

    public ulong NextRandom() => (ulong)_random.NextInt64();

    public ILockTerm BeginTerm() => this;

    public TimeSpan RestOf(TimeSpan duration) => duration;

    public void CancelAfter(CancellationTokenSource source, TimeSpan duration)
    {
    }

    public Task RunAsync(Action code)
    {
        var end = new TaskCompletionSource();
        _functions.Enqueue(code + end.SetResult);
        return end.Task;
    }

    public void Submit(RegisterRequest request) => After(Latency, () =>
    {
        // The caller continues by way of the thread pool, and no simulated time may pass meanwhile.
        _posted = new TaskCompletionSource();
        if (TryAnswer(request))
        {
            _posted.Task.Wait(Waiting.Deadline);
        }
        else
        {
            Submit(request);
        }
    });

    public Task DelayAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), this);

    /// <summary>A function keeps the processor, while timers and requests go on.</summary>
    public void Compute(int milliseconds)
    {
        var end = DelayAsync(milliseconds);
        while (!end.IsCompleted)
        {
            Step();
        }
    }

    public void Run(Func<Task> test)
    {
        var outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new Context(this));
        try
        {
            var end = test();
            while (!end.IsCompleted)
            {
                var next = _functions.TryDequeue(out var function) ? function : Step;
                next();
            }
            end.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private void After(TimeSpan time, Action action) => _events.Enqueue(action, (_now + time, _order++));

    private void Step()
    {
        Assert.True(_events.TryDequeue(out var action, out var place));
        _now = place.Due;
        Assert.True(_now < TimeSpan.FromMinutes(5), "The calls do not end.");
        action();
    }

    /// <returns>False if an older contender is first.</returns>
    private bool TryAnswer(RegisterRequest request)
    {
        if (Failure() is { } failure)
        {
            request.Fail(failure);
        }
        else if (request is ChangeRequest change)
        {
            return TryApply(change);
        }
        else
        {
            ((ReadRequest)request).Done(_register);
        }
        return true;
    }

    private bool TryApply(ChangeRequest change)
    {
        var now = default(Instant) + _now;
        var result = ValueChanges.Instance.Apply(_register, change.Change.Span);
        var claimant = new Claimant(Claim.Contender, default, result.Contender.Id);
        var isHeld = LockRules.IsLock(_register.Payload.GetValueOrDefault().Span);
        if (result.Writes && _places.IsBehind(now, hash: 0, claimant, now, isHeld))
        {
            _places.KeepBlocked(now, hash: 0, claimant, now);
            return false;
        }
        if (result.Writes)
        {
            _places.Leave(hash: 0, claimant);
            _register = new(result.Payload, _register.NextVersion, _register.NextVersion + 1, null);
        }
        else if (result.Contender.Id != 0)
        {
            _places.KeepRefused(now, hash: 0, claimant, now, result.Contender.ReturnsWithin);
        }
        Changes++;
        change.Done(result.Outcome);
        return true;
    }

    private sealed class Context(SteppedHost host) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            host.After(TimeSpan.Zero, () => d(state));
            host._posted.TrySetResult();
        }
    }

    private sealed class OneShot(Action fire) : ITimer
    {
        private Action? _fire = fire;

        public void Fire() => _fire?.Invoke();

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => _fire = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

namespace Synod.Hosting.Serving;

/// <summary>Checks a <see cref="StallRule"/> for transfers that have no single task to wait for.</summary>
internal sealed class StallTimer : IDisposable
{
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private Action? _abort;
    private volatile bool _isPaused;

    /// <summary>Starts the checks.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="time">The clock.</param>
    /// <param name="abort">Disconnects the client. It is called once at most, and never after the disposal.</param>
    public StallTimer(StallRule rule, TimeProvider time, Action abort)
    {
        (Rule, _abort) = (rule, abort);
        _timer = time.CreateTimer(_ => Check(), null, StallRule.CheckInterval, StallRule.CheckInterval);
    }

    /// <summary>The rule.</summary>
    public StallRule Rule { get; }

    /// <summary>Whether the node works instead of waiting for the client. A slow disk disconnects no client.</summary>
    public bool IsPaused { get => _isPaused; set => _isPaused = value; }

    /// <inheritdoc/>
    public void Dispose()
    {
        _timer.Dispose();
        lock (_gate)
        {
            _abort = null; // A late check must not abort the next request of the connection.
        }
    }

    private void Check()
    {
        lock (_gate)
        {
            if (_abort is not { } abort || _isPaused)
            {
                return;
            }
            Rule.Waited(StallRule.CheckInterval);
            if (Rule.IsBroken)
            {
                _abort = null;
                abort();
            }
        }
    }
}

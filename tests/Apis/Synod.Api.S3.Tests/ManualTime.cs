namespace Synod.Api.S3.Tests;

/// <summary>A clock with one timer.</summary>
internal sealed class ManualTime : TimeProvider
{
    private DateTimeOffset _now = new(2013, 5, 24, 0, 0, 0, TimeSpan.Zero);
    private DateTimeOffset? _due;
    private Action? _ring;

    public override DateTimeOffset GetUtcNow() => _now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        (_ring, _due) = (() => callback(state), _now + dueTime);
        return new Alarm(this);
    }

    public void Advance(TimeSpan time)
    {
        _now += time;
        if (_due <= _now)
        {
            _ring!();
        }
    }

    private sealed class Alarm(ManualTime time) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            time._due = time._now + dueTime;
            return true;
        }

        public void Dispose() => time._due = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

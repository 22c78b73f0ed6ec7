namespace Synod.Fuzz.Nodes;

/// <summary>A clock that stands, so that a result does not depend on the day or on the speed of the machine.</summary>
internal sealed class StandingTime : TimeProvider, ITimer
{
    public static StandingTime Instance { get; } = new();

    public override DateTimeOffset GetUtcNow() => new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);

    public override long GetTimestamp() => 1;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        this;

    public bool Change(TimeSpan dueTime, TimeSpan period) => true;

    public void Dispose()
    {
    }

    public ValueTask DisposeAsync() => default;
}

namespace Synod.Transport;

/// <summary>A time without new connections to or from a peer, after this node has refused it.</summary>
internal sealed class HoldOff(TimeProvider clock, TimeSpan duration)
{
    private volatile Refused? _refused;

    /// <summary>The reason of the refusal while the hold-off lasts, then null.</summary>
    public string? Reason => _refused is { } refused && TimeSince(refused) < duration ? refused.Reason : null;

    /// <summary>The rest of the hold-off, or zero.</summary>
    public TimeSpan Left
    {
        get
        {
            var left = _refused is { } refused ? duration - TimeSince(refused) : TimeSpan.Zero;
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    public void Start(string reason) => _refused = new Refused(clock.GetTimestamp(), reason);

    private TimeSpan TimeSince(Refused refused) => clock.GetElapsedTime(refused.Since);

    private sealed record Refused(long Since, string Reason);
}

using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>A wait that grows with each failure, and starts again after a calm time.</summary>
internal sealed class Backoff(TimeSpan first, int factor, TimeSpan calmFor)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    private TimeSpan _wait;
    private Instant _until;

    public TimeSpan WaitAt(Instant now) => now < _until ? _wait : first;

    public void Fail(Instant now)
    {
        Prolong(now);
        _wait = _wait * factor < WaitMax ? _wait * factor : WaitMax;
    }

    public void Reset() => _until = default;

    /// <summary>The calm time has not begun yet.</summary>
    public void Prolong(Instant now)
    {
        _wait = WaitAt(now);
        _until = now + calmFor;
    }
}

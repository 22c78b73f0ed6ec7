namespace Synod.Server.Locking;

/// <summary>Decides when the processes of a command get SIGTERM and SIGKILL.</summary>
internal sealed class StopRule(TimeSpan timeToLive)
{
    /// <summary>The time from SIGTERM to SIGKILL, and from SIGKILL to the end of the lease.</summary>
    private readonly TimeSpan _grace = timeToLive / 10;
    private TimeSpan? _exitedAt;
    private TimeSpan? _terminatedAt;

    /// <summary>Whether the lock was lost before the command had exited.</summary>
    public bool IsInterrupted { get; private set; }

    public bool MayRun(TimeSpan restOfLease) => restOfLease > 2 * _grace;

    /// <returns>The signal for all processes, or null. SIGKILL repeats, because a process can fork meanwhile.</returns>
    public int? Turn(TimeSpan now, TimeSpan restOfLease, bool isHeld, bool hasExited)
    {
        var isLost = !isHeld || !MayRun(restOfLease);
        IsInterrupted |= isLost && _exitedAt is null;
        if (hasExited)
        {
            _exitedAt ??= now;
        }
        if (restOfLease <= _grace || now - _terminatedAt >= _grace)
        {
            return Signals.Kill;
        }
        // A process that the command leaves behind, such as tee, first gets time to end by itself.
        if (_terminatedAt is null && (isLost || now - _exitedAt >= _grace))
        {
            _terminatedAt = now;
            return Signals.Terminate;
        }
        return null;
    }
}

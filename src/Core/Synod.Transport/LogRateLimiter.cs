namespace Synod.Transport;

/// <summary>Allows one log line per interval and counts the suppressed ones.</summary>
internal sealed class LogRateLimiter(TimeProvider clock, TimeSpan interval)
{
    private readonly Lock _gate = new();
    private long _lastLine;
    private bool _hadLine;
    private long _suppressed;

    /// <summary>Whether a line may be written now, and how many were suppressed since the last one.</summary>
    public bool MayWrite(out long suppressed)
    {
        lock (_gate)
        {
            suppressed = _suppressed;
            if (_hadLine && clock.GetElapsedTime(_lastLine) < interval)
            {
                _suppressed++;
                return false;
            }
            (_hadLine, _lastLine, _suppressed) = (true, clock.GetTimestamp(), 0);
            return true;
        }
    }
}

namespace Synod.Paxos.Drivers;

/// <summary>
/// Remembers why frames were dropped. A wrong setting spoils every frame, so each reason is reported only once in a
/// period.
/// </summary>
internal sealed class DroppedFrames(DriverOptions options)
{
    private const int ReportsPerPeriodMax = 16;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly List<string> _reported = [];
    private Instant _periodEndsAt;
    private string? _lastLine;
    private Instant _lastAt;

    public void Add(Instant now, string reason)
    {
        _lastLine = $"A frame was dropped. {reason}";
        _lastAt = now;
        if (now >= _periodEndsAt)
        {
            _reported.Clear();
            _periodEndsAt = now + Period;
        }
        if (_reported.Count < ReportsPerPeriodMax && !_reported.Contains(reason))
        {
            _reported.Add(reason);
            options.Report?.Invoke(_lastLine);
        }
    }

    /// <returns>Null if no frame was dropped in that time.</returns>
    public string? DescribeLastSince(Instant since) => _lastAt >= since ? _lastLine : null;
}

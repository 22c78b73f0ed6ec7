namespace Synod.Paxos.Drivers;

/// <summary>Turns the host's readings into instants, and refuses a clock on which no timer works.</summary>
internal sealed class TurnClock
{
    private const int IdleTurnsAtOneInstantMax = 1000;
    private const string Remedy = "Pass the Elapsed of one running Stopwatch to every Turn.";

    private TimeSpan? _last;
    private int _idleTurns;

    /// <summary>It begins above zero, because a heartbeat uses zero for "no time".</summary>
    public Instant Now { get; private set; } = new(1);

    /// <returns>The time since the last turn.</returns>
    public TimeSpan Advance(TimeSpan reading)
    {
        var passed = reading - (_last ?? reading);
        if (passed < TimeSpan.Zero)
        {
            throw new InvalidOperationException($"The clock has gone back from {_last} to {reading}. {Remedy}");
        }
        if (passed > TimeSpan.Zero)
        {
            _idleTurns = 0;
        }
        _last = reading;
        Now += passed;
        return passed;
    }

    public void CountIdleTurn()
    {
        _idleTurns++;
        if (_idleTurns > IdleTurnsAtOneInstantMax)
        {
            throw new InvalidOperationException($"The clock stands still at {_last}. {Remedy}");
        }
    }
}

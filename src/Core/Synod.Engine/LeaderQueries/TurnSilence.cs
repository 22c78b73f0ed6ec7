using Synod.Paxos;

namespace Synod.Engine.LeaderQueries;

/// <summary>
/// Limits the silence that one turn of the apply actor counts. The core posts batches during a long command. Their
/// times advance the <see cref="SilenceClock"/> in short steps, so it sees no pause, although no client could renew.
/// </summary>
internal struct TurnSilence
{
    private static readonly TimeSpan CountedMax = TimeSpan.FromSeconds(1);

    private TimeSpan _counted;

    /// <inheritdoc cref="SilenceClock.Advance"/>
    public TimeSpan Advance(SilenceClock clock, Instant now, Ballot keeper)
    {
        var elapsed = clock.Advance(now, keeper);
        if (elapsed > CountedMax - _counted)
        {
            elapsed = CountedMax - _counted;
            clock.BeginTerm(); // The other members may have counted more, so the leader records its counts at once.
        }
        _counted += elapsed;
        return elapsed;
    }

    public void EndTurn() => _counted = TimeSpan.Zero;
}

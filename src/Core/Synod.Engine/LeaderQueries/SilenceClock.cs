using Synod.Paxos;

namespace Synod.Engine.LeaderQueries;

/// <summary>
/// The clock on which every member counts the silence of leases or sessions. It also decides when the leader records
/// its counts in the log, for the members that may succeed it. It runs on the apply actor. See docs/decisions/0008.
/// </summary>
internal sealed class SilenceClock(IServiceHost host)
{
    /// <summary>The time between two records is the term divided by this.</summary>
    private const int RecordShare = 16;

    /// <summary>The most time between two turns while there is something to count.</summary>
    public static readonly TimeSpan TurnEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A longer pause of this node does not count, because clients could not renew during it.</summary>
    private static readonly TimeSpan PauseCountedMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RecordAfterMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecordAfterMax = TimeSpan.FromMinutes(10);

    /// <summary>Limits the records to 20,000 a second, also if a member keeps coming and going.</summary>
    private static readonly TimeSpan RestForEach = TimeSpan.FromMicroseconds(50);

    private Instant _now;
    private Instant _termBegan;
    private Instant _recordAt;
    private Instant _restUntil;
    private int _arrivals;
    private bool _hasKeeper;

    /// <summary>
    /// Call it before commands are applied and questions are answered. Otherwise a count would begin too early.
    /// </summary>
    /// <param name="now">An instant after all those commands were chosen.</param>
    /// <param name="keeper">The leader that the log names. Clients can renew only while it leads.</param>
    /// <returns>The time that counts, in whole microseconds.</returns>
    public TimeSpan Advance(Instant now, Ballot keeper)
    {
        _now = _now == default ? now : _now; // The records in the journal can be less than a pause old.
        var elapsed = TimeSpan.FromMicroseconds(Math.Max(0, (now - _now).Ticks / TimeSpan.TicksPerMicrosecond));
        _now += elapsed;
        if (elapsed > PauseCountedMax)
        {
            (elapsed, _recordAt) = (PauseCountedMax, _now); // The other members may have counted more.
        }
        // The time of a change counts too. Otherwise each change of leader would lose the time between two turns.
        (var hadKeeper, _hasKeeper) = (_hasKeeper, !keeper.IsNone && host.Status.Leader == keeper.Node);
        return hadKeeper || _hasKeeper ? elapsed : TimeSpan.Zero;
    }

    /// <summary>This node is the keeper from now on.</summary>
    public void BeginTerm() => _termBegan = _recordAt = _restUntil = _now;

    /// <summary>
    /// Whether the leader records its counts now. It does so at the beginning of its term, and for each member that has
    /// caught up. It also repeats them, because a successor that has just started loses the time since the last record.
    /// </summary>
    /// <param name="count">The number of leases or sessions.</param>
    public bool TakeRecordDue(int count)
    {
        var arrivals = host.Arrivals;
        if (_now < _restUntil || (_now < _recordAt && arrivals == _arrivals))
        {
            return false;
        }
        var share = (_now - _termBegan) / RecordShare;
        _arrivals = arrivals;
        _recordAt = _now + new TimeSpan(Math.Clamp(share.Ticks, RecordAfterMin.Ticks, RecordAfterMax.Ticks));
        _restUntil = _now + (RestForEach * count);
        return true;
    }
}

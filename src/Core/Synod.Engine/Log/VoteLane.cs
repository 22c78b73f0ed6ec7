using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Log;

/// <summary>
/// Chooses the lane of votes. On a full data lane they would wait behind the forwarded commands. A follower repeats all
/// of those for a new leader, and that leader serves no read until it has votes. See docs/decisions/0069.
/// </summary>
internal sealed class VoteLane
{
    /// <summary>A packet of this length can fill a narrow line before the delay of that line is measured.</summary>
    private const int LongPacketBytes = 64 * 1024;

    private static readonly TimeSpan BacklogHoldsFor = TimeSpan.FromSeconds(1);

    private Instant _now;
    private Instant _backlogUntil;

    /// <summary>Without a backlog, votes stay on the data lane, where they share system calls with commands.</summary>
    public PeerLane Current => _now < _backlogUntil ? PeerLane.Control : PeerLane.Data;

    /// <param name="now">The time of the turn.</param>
    /// <param name="progress">See <see cref="LinkDelays.Progress"/>.</param>
    public void Look(Instant now, TimeSpan progress)
    {
        _now = now;
        if (progress > TimeSpan.Zero)
        {
            _backlogUntil = now + BacklogHoldsFor;
        }
    }

    public void NoteSent(PeerLane lane, int bytes)
    {
        if (lane == PeerLane.Data && bytes >= LongPacketBytes)
        {
            _backlogUntil = _now + BacklogHoldsFor;
        }
    }
}

using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Decides when a state that stores itself is copied into a snapshot, and how long peers need that copy. Its other
/// snapshots have only the sessions, and are of no use to peers. The core actor calls the methods.
/// </summary>
internal sealed class CopyDemand(Action wakeApply)
{
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromSeconds(2);

    /// <summary>
    /// After its last request a peer needs the journal behind the copy: for this time, plus the time that it has taken
    /// to write and fetch the copy.
    /// </summary>
    private static readonly TimeSpan CatchUpMin = TimeSpan.FromMinutes(1);

    private readonly List<NodeId> _waiting = [];
    private volatile bool _isWanted;
    private volatile bool _isInUse;
    private ulong _begun;
    private SnapshotFile _copy;
    private Instant _neededSince;
    private Instant _neededUntil;
    private Instant _restUntil;

    /// <summary>A peer waits for a copy.</summary>
    public bool IsWanted => _isWanted;

    /// <summary>A peer catches up from the last copy.</summary>
    public bool IsInUse => _isInUse;

    /// <summary>The slot of the snapshot that was begun last, if it is a copy; otherwise zero.</summary>
    public Slot Begun
    {
        get => new(Volatile.Read(ref _begun));
        set => Volatile.Write(ref _begun, value.Number);
    }

    /// <summary>
    /// Holds peers back until the newest snapshot is a copy, and asks for one. They get their offer as soon as it is
    /// written, because a flush may replace it before they ask again.
    /// </summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="newest">The newest snapshot.</param>
    /// <param name="peers">The peers that have asked in this turn; afterwards those that get an offer now.</param>
    public void Select(Instant now, SnapshotFile newest, ICollection<NodeId> peers)
    {
        if (newest == _copy)
        {
            foreach (var peer in _waiting)
            {
                peers.Add(peer);
            }
            _waiting.Clear();
        }
        else if (peers.Count > 0)
        {
            _waiting.AddRange([.. peers.Except(_waiting)]);
            peers.Clear();
            if (!_isWanted && now >= _restUntil)
            {
                (_neededSince, _isWanted) = (now, true);
                wakeApply();
            }
        }
    }

    /// <summary>A peer needs the copy now.</summary>
    public void Use(Instant now)
    {
        _neededSince = _isInUse || _isWanted ? _neededSince : now;
        _neededUntil = now + CatchUpMin + (now - _neededSince);
        _isInUse = true;
    }

    /// <summary>Takes an event before the apply actor hears of it. Otherwise it would begin a second copy.</summary>
    public void Take(Instant now, in SnapshotEvent e)
    {
        var isOwnCopy = e.Origin == SnapshotOrigin.Own && e.File.Slot == Begun;
        if (e.Kind == SnapshotEventKind.Failed && isOwnCopy)
        {
            (_isWanted, _restUntil) = (false, now + RestAfterFailure);
        }
        else if (e.Kind == SnapshotEventKind.Durable && (isOwnCopy || e.Origin == SnapshotOrigin.Peer))
        {
            if (_isWanted)
            {
                Use(now);
            }
            (_copy, _isWanted) = (e.File, false);
        }
    }

    public void Turn(Instant now) => _isInUse = _isInUse && now < _neededUntil;
}

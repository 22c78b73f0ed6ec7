using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>Asks one peer for the pieces of the snapshot that it has offered, in their order.</summary>
internal sealed class SnapshotDownload(
    ulong clusterId, IPeers peers, NodeId from, SnapshotPacket offer, Instant begunAt)
{
    public static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest wait for an absent peer, while the quorum does not need this node.</summary>
    private static readonly TimeSpan InterruptionMax = TimeSpan.FromSeconds(10);

    private const int SilencesMax = 8;

    /// <summary>The most pieces that are requested and have not arrived. With one, a long link would be idle.</summary>
    private const int PiecesAheadMax = SnapshotMailboxes.PiecesMax - 2;

    /// <summary>The same for a short link. The second piece shows at once that the first one is lost.</summary>
    private const int PiecesAheadMin = 2;

    private readonly ByteWriter _packet = new(64);

    /// <summary>It is never below <see cref="Received"/>.</summary>
    private long _askedUpTo;

    /// <summary>The length of the peer's pieces; 0 until the first one arrives.</summary>
    private int _pieceBytes;
    private int _silences;

    /// <summary>Whether a later piece has shown that the next one is lost.</summary>
    private bool _hasGap;

    /// <summary>The time from the offer to the last piece. A new fetch would spend it again.</summary>
    private TimeSpan _spent;

    public NodeId From => from;

    public Slot Slot => offer.Slot;

    public long Length => offer.Length;

    public Instant BegunAt => begunAt;

    /// <summary>The number of bytes that have arrived.</summary>
    public long Received { get; private set; }

    public bool IsWhole => Received == Length;

    /// <summary>When the last request was sent, or the last piece arrived.</summary>
    public Instant ActiveAt { get; private set; }

    /// <summary>Whether no piece is requested, because this node had no room for one.</summary>
    public bool AwaitsRoom { get; private set; }

    private LinkDelay Delay => peers.DelayOf(from, PeerLane.Bulk);

    /// <summary>A piece after the next one has arrived. A link keeps the order, so the next one is lost.</summary>
    public void FillGap(Instant now)
    {
        if (!_hasGap)
        {
            _hasGap = true;
            AskForNext(now);
        }
    }

    /// <summary>The next piece has arrived.</summary>
    public void Advance(Instant now, int bytes)
    {
        Received += bytes;
        ActiveAt = now;
        _askedUpTo = Math.Max(_askedUpTo, Received);
        _pieceBytes = bytes;
        _silences = 0;
        _hasGap = false;
        _spent = now - begunAt;
    }

    public bool IsOverdue(Instant now) => !IsWhole && now - ActiveAt >= AskAgainAfter + Delay.BeforeReplace;

    /// <summary>Whether the peer has been silent for less time than a new fetch would need to come as far.</summary>
    public bool IsWorthWaiting(Instant now)
    {
        var silence = now - (begunAt + _spent);
        return silence < _spent && silence < InterruptionMax;
    }

    /// <returns>False if the peer has been silent too often and too long.</returns>
    public bool TryExcuseSilence(Instant now, bool isUrgent)
    {
        _silences++;
        return _silences < SilencesMax || (!isUrgent && IsWorthWaiting(now));
    }

    /// <summary>Asks only for the next piece, because any requests for later ones are probably lost too.</summary>
    public void AskForNext(Instant now)
    {
        _askedUpTo = Received;
        AwaitsRoom = false;
        Ask(now);
    }

    /// <param name="now">The instant of the turn.</param>
    /// <param name="room">The pieces that this node can take. It would drop further ones, and ask again late.</param>
    public void AskAhead(Instant now, int room)
    {
        long pieces = Math.Min(room, Delay.RoundTrip > TimeSpan.Zero ? PiecesAheadMax : PiecesAheadMin);
        while (_askedUpTo < Math.Min(Length, Received + (pieces * _pieceBytes)))
        {
            Ask(now);
        }
        AwaitsRoom = _askedUpTo == Received && !IsWhole;
    }

    private void Ask(Instant now)
    {
        _packet.Clear();
        new SnapshotPacket(SnapshotMessageKind.Fetch, clusterId, Slot, _askedUpTo, 0, default).Write(_packet);
        peers.TrySend(from, PeerLane.Bulk, _packet.Span);
        ActiveAt = now;
        _askedUpTo += _pieceBytes;
    }
}

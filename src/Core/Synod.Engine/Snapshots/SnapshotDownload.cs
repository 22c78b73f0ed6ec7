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

    private const int SilencesMax = 8;

    /// <summary>The most pieces that are requested and have not arrived. With one, a long link would be idle.</summary>
    private const int PiecesAheadMax = SnapshotMailboxes.PiecesMax - 2;

    private readonly ByteWriter _packet = new(64);

    /// <summary>It is never below <see cref="Received"/>.</summary>
    private long _askedUpTo;

    /// <summary>The length of the peer's pieces; 0 until the first one arrives.</summary>
    private int _pieceBytes;
    private int _silences;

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

    public bool IsNext(NodeId sender, in SnapshotPacket piece) =>
        sender == from && piece.Slot == Slot && piece.Offset == Received && piece.Length == Length;

    /// <summary>The next piece has arrived.</summary>
    public void Advance(Instant now, int bytes)
    {
        Received += bytes;
        ActiveAt = now;
        _askedUpTo = Math.Max(_askedUpTo, Received);
        _pieceBytes = bytes;
        _silences = 0;
    }

    public bool IsOverdue(Instant now) => !IsWhole && now - ActiveAt >= AskAgainAfter + Delay.BeforeReplace;

    /// <returns>False if the peer has been silent too often.</returns>
    public bool TryExcuseSilence() => ++_silences < SilencesMax;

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
        // A link without a measured round trip gets one request at a time.
        long pieces = Math.Min(room, Delay.RoundTrip > TimeSpan.Zero ? PiecesAheadMax : 1);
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

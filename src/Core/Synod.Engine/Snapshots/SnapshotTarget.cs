using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Fetches a peer's snapshot piece by piece. Each piece goes to a file, and to the state that is being built. The core
/// installs the snapshot only after the state is complete and the file durable. After any failure everything is
/// discarded, and the next offer starts again.
/// </summary>
internal sealed class SnapshotTarget(
    NodeOptions options, IPeers peers, INodeObserver observer, Mailbox<SnapshotPiece> files,
    Mailbox<SnapshotPiece> building)
{
    private const int SilencesMax = 8;

    /// <summary>The most pieces that are requested and have not arrived. With one, a long link would be idle.</summary>
    private const int PiecesAheadMax = SnapshotMailboxes.PiecesMax - 2;

    /// <summary>
    /// The longest snapshot that is accepted. A larger offer is an error of the peer, and would fill the disk.
    /// </summary>
    private const long LengthMax = 1L << 40;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// The longest time from the last byte to a complete state and a durable file. The sync of a large file can take
    /// long.
    /// </summary>
    public static readonly TimeSpan EndPatience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromSeconds(5);

    private readonly ByteWriter _packet = new(64);
    private NodeId _from;
    private Slot _slot;
    private long _length;
    private long _offset;
    private long _askedUpTo;

    /// <summary>The length of the peer's pieces; 0 until the first one arrives.</summary>
    private int _pieceBytes;
    private Instant _begunAt;
    private Instant _askedAt;
    private Instant _wholeAt;
    private Instant _restUntil;
    private int _silent;
    private bool _isDurable;
    private bool _isBuilt;
    private bool _isFinishing;
    private Slot _dropFile;
    private Slot _dropState;
    private bool _awaitsDrop;
    private bool _awaitsRoom;

    /// <summary>A snapshot is being fetched.</summary>
    public bool IsActive => _slot != Slot.Zero;

    /// <summary>The slot of the snapshot that is complete and durable, or zero.</summary>
    public Slot Ready => _isDurable ? _slot : Slot.Zero;

    /// <summary>The configuration in that snapshot; null if it is the first one.</summary>
    public Configuration? Configuration { get; private set; }

    /// <summary>A peer offers a snapshot.</summary>
    public void Offered(Instant now, NodeId from, in SnapshotPacket offer)
    {
        if (IsActive || now < _restUntil || !DropsAreDone || offer.Length is 0 or > LengthMax)
        {
            return;
        }
        _from = from;
        _slot = offer.Slot;
        _length = offer.Length;
        (_offset, _pieceBytes) = (0, 0);
        _silent = 0;
        _isDurable = false;
        _isBuilt = false;
        _isFinishing = false;
        _begunAt = now;
        observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Fetching, _slot, _length, Peer: from));
        AskAgain(now);
    }

    /// <summary>Takes a piece. Without room for it, the piece is requested again.</summary>
    public void Take(Instant now, NodeId from, in SnapshotPacket piece)
    {
        var isNext = IsActive && from == _from && piece.Slot == _slot && piece.Offset == _offset
            && piece.Length == _length;
        if (!isNext || !HasRoom)
        {
            return;
        }
        var end = piece.Offset + piece.Bytes.Length;
        var part = new SnapshotPiece(SnapshotOrigin.Peer, _slot, _offset, piece.Bytes, SnapshotStep.Piece);
        if (!files.TryPost(part))
        {
            return; // The apply actor has filled the queue in the meantime.
        }
        var posted = building.TryPost(part with { Step = end == _length ? SnapshotStep.Last : SnapshotStep.Piece });
        Check.That(posted); // Only this object posts there, and there was room.
        (_offset, _askedUpTo, _pieceBytes) = (end, Math.Max(_askedUpTo, end), piece.Bytes.Length);
        (_silent, _askedAt, _wholeAt) = (0, now, now);
        AskAhead(now);
    }

    /// <summary>The peer no longer has the snapshot, or cannot be reached.</summary>
    public void Lost(Instant now, NodeId from, Slot slot, string why)
    {
        if (IsActive && from == _from && (slot == Slot.Zero || slot == _slot) && _offset < _length)
        {
            Abandon(now, why);
        }
    }

    /// <summary>
    /// The file is whole and durable. A report that comes before this fetch has finished its file belongs to an
    /// abandoned fetch of the same slot. It must not count, because no state has been built yet.
    /// </summary>
    public void FileIsDurable(Slot slot) => _isDurable |= slot == _slot && _isFinishing;

    /// <summary>The file could not be written.</summary>
    public void FileFailed(Instant now, Slot slot, string why)
    {
        if (IsActive && slot == _slot)
        {
            Abandon(now, why);
            _restUntil = now + RestAfterFailure;
        }
    }

    /// <summary>The state is complete, or could not be built.</summary>
    public void Built(Instant now, in BuildReport report)
    {
        _awaitsDrop &= !report.IsDropped;
        if (report.IsDropped || !IsActive || report.Slot != _slot)
        {
            return;
        }
        if (report.Error is { } error)
        {
            Abandon(now, error);
            _restUntil = now + RestAfterFailure;
        }
        else
        {
            (_isBuilt, Configuration) = (true, report.Configuration);
        }
    }

    /// <summary>
    /// Repeats requests without an answer, and abandons the fetch if the peer is silent or the log has caught up.
    /// </summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="chosenUpTo">The last slot that is known to be chosen.</param>
    /// <param name="isHeard">Whether this node takes frames of the bulk lane now.</param>
    public void Turn(Instant now, Slot chosenUpTo, bool isHeard)
    {
        PostDrop(files, ref _dropFile);
        PostDrop(building, ref _dropState);
        if (!IsActive)
        {
            return;
        }
        _isFinishing |= _isBuilt && !_isFinishing && files.TryPost(
            new SnapshotPiece(SnapshotOrigin.Peer, _slot, _length, default, SnapshotStep.Last));
        if (chosenUpTo >= _slot)
        {
            Abandon(now, "the log has come as far");
        }
        else if (_offset < _length && now - _askedAt >= AskAgainAfter + Delay)
        {
            _silent += HasRoom && isHeard ? 1 : 0; // Otherwise this node is slow, and not the peer.
            if (_silent >= SilencesMax)
            {
                Abandon(now, "no answer comes");
            }
            else
            {
                AskAgain(now);
            }
        }
        else if (_awaitsRoom)
        {
            AskAhead(now);
        }
        else if (_offset == _length && now - _wholeAt >= EndPatience)
        {
            // No failure was reported. The fetch must end nevertheless, because the replica requests no decrees during
            // a fetch.
            Abandon(now, "all of it came, and it was not built and durable in time");
            _restUntil = now + RestAfterFailure;
        }
    }

    /// <summary>The core has installed the snapshot.</summary>
    public void Installed(Instant now)
    {
        observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Installed, _slot, _length, now - _begunAt, _from));
        _slot = Slot.Zero;
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next(Instant now) =>
        IsActive && _awaitsRoom ? now + RoomTick : IsActive || !DropsAreDone ? now + AskAgainAfter : Instant.Never;

    private int Room => Math.Min(files.Limit - files.Count, building.Limit - building.Count);

    private bool HasRoom => Room > 0;

    private TimeSpan Delay => peers.DelayOf(_from, PeerLane.Bulk).BeforeReplace;

    // The apply actor must have confirmed that it discarded the state. Otherwise a late report of the last fetch could
    // count for the next one, which may be of the same slot.
    private bool DropsAreDone => _dropFile == Slot.Zero && _dropState == Slot.Zero && !_awaitsDrop;

    private static void PostDrop(Mailbox<SnapshotPiece> to, ref Slot slot)
    {
        var drop = new SnapshotPiece(SnapshotOrigin.Peer, slot, 0, default, SnapshotStep.Drop);
        if (slot != Slot.Zero && to.TryPost(drop))
        {
            slot = Slot.Zero;
        }
    }

    private void Abandon(Instant now, string why)
    {
        observer.Snapshot(
            new SnapshotNotice(SnapshotNoticeKind.FetchEnded, _slot, _offset, now - _begunAt, _from, why));
        _dropFile = _isFinishing ? Slot.Zero : _slot; // A complete file may stay, because it does no harm.
        _dropState = _slot;
        _awaitsDrop = true;
        _slot = Slot.Zero;
    }

    /// <summary>Asks only for the next piece, because the requests for later ones are probably lost too.</summary>
    private void AskAgain(Instant now)
    {
        (_askedUpTo, _awaitsRoom) = (_offset, false);
        Ask(now);
    }

    /// <summary>A piece for which there is no room would be dropped, and requested again late.</summary>
    private void AskAhead(Instant now)
    {
        // A link without a measured round trip gets one request at a time.
        var ahead = peers.DelayOf(_from, PeerLane.Bulk).RoundTrip > TimeSpan.Zero ? PiecesAheadMax : 1;
        while (_askedUpTo < Math.Min(_length, _offset + ((long)Math.Min(Room, ahead) * _pieceBytes)))
        {
            Ask(now);
        }
        _awaitsRoom = _askedUpTo == _offset && _offset < _length;
    }

    private void Ask(Instant now)
    {
        _packet.Clear();
        new SnapshotPacket(SnapshotMessageKind.Fetch, options.ClusterId, _slot, _askedUpTo, 0, default).Write(_packet);
        peers.TrySend(_from, PeerLane.Bulk, _packet.Span);
        (_askedAt, _askedUpTo) = (now, _askedUpTo + _pieceBytes);
    }
}

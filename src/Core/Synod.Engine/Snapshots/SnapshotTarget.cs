using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>Whether the voters that have reached a slot need this node for a quorum, if one peer is gone.</summary>
internal delegate bool QuorumNeed(Slot slot, NodeId gone);

/// <summary>
/// Fetches a peer's snapshot piece by piece. Each piece goes to a file, and to the state that is being built. The core
/// installs the snapshot only after the state is complete and the file durable. A fetch outlasts a short absence of
/// its peer. After any other failure everything is discarded, and the next offer starts again.
/// </summary>
internal sealed class SnapshotTarget(
    NodeOptions options, IPeers peers, INodeObserver observer, Mailbox<SnapshotPiece> files,
    Mailbox<SnapshotPiece> building, QuorumNeed isNeeded)
{
    /// <summary>
    /// The longest snapshot that is accepted. A larger offer is an error of the peer, and would fill the disk.
    /// </summary>
    private const long LengthMax = 1L << 40;

    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// The longest time from the last byte to a complete state and a durable file. The sync of a large file can take
    /// long.
    /// </summary>
    public static readonly TimeSpan EndPatience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromSeconds(5);

    /// <summary>In this time, the replica has asked all peers for the decrees after a snapshot.</summary>
    private static readonly TimeSpan SourcePatienceMax = TimeSpan.FromSeconds(5);

    /// <summary>A fetch passes these stages in their order.</summary>
    private enum Stage
    {
        /// <summary>The pieces arrive, and the apply actor builds a state from them.</summary>
        Building,

        /// <summary>The state is complete. The end of the file waits for room in the disk's queue.</summary>
        Built,

        /// <summary>The disk completes the file.</summary>
        Syncing,
        Durable,
    }

    /// <summary>Null between two fetches.</summary>
    private SnapshotDownload? _download;
    private Stage _stage;
    private Instant _restUntil;

    /// <summary>The peer whose snapshot was installed last, and until when the offers of others are ignored.</summary>
    private (NodeId Peer, Slot Slot, Instant Until) _lastSource;

    // These three are what is left of an abandoned fetch. The next one waits for them.
    private Slot _dropFile;
    private Slot _dropState;
    private bool _awaitsDrop;

    /// <summary>A snapshot is being fetched.</summary>
    public bool IsActive => _download is not null;

    /// <summary>The slot of the snapshot that is complete and durable, or zero.</summary>
    public Slot Ready => _download is not null && _stage == Stage.Durable ? _download.Slot : Slot.Zero;

    /// <summary>The configuration in that snapshot; null if it is the first one.</summary>
    public Configuration? Configuration { get; private set; }

    private int Room => Math.Min(files.Limit - files.Count, building.Limit - building.Count);

    // The apply actor must have confirmed that it discarded the state. Otherwise a late report of the last fetch could
    // count for the next one, which may be of the same slot.
    private bool DropsAreDone => _dropFile == Slot.Zero && _dropState == Slot.Zero && !_awaitsDrop;

    /// <summary>A peer offers a snapshot.</summary>
    public void Offered(Instant now, NodeId from, in SnapshotPacket offer)
    {
        if (IsActive || now < _restUntil || !DropsAreDone || offer.Length is 0 or > LengthMax)
        {
            return;
        }
        if (now < _lastSource.Until && from != _lastSource.Peer && !isNeeded(_lastSource.Slot, NodeId.None))
        {
            return; // The source keeps the decrees after its snapshot, and they cost less than a second one.
        }
        _download = new SnapshotDownload(options.ClusterId, peers, from, offer, now);
        _stage = Stage.Building;
        observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Fetching, offer.Slot, offer.Length, Peer: from));
        _download.AskForNext(now);
    }

    /// <summary>Takes a piece. Without room for it, the piece is requested again.</summary>
    public void Take(Instant now, NodeId from, in SnapshotPacket piece)
    {
        if (_download is not { } download || from != download.From || piece.Slot != download.Slot || Room <= 0)
        {
            return;
        }
        if (piece.Length != download.Length)
        {
            Gone(now, from, piece.Slot); // The peer has replaced it by another one of the same slot.
        }
        else if (piece.Offset > download.Received)
        {
            download.FillGap(now);
        }
        else if (piece.Offset == download.Received)
        {
            Store(now, download, piece);
        }
    }

    /// <summary>A peer no longer has its snapshot of a slot.</summary>
    public void Gone(Instant now, NodeId from, Slot slot)
    {
        if (_download is { IsWhole: false } && from == _download.From && slot == _download.Slot)
        {
            Abandon(now, "the peer does not have it any more");
        }
    }

    /// <summary>
    /// The link to a peer was closed. If the peer comes back with another snapshot of the same slot and length, the
    /// chain of checksums refuses the mixture.
    /// </summary>
    public void LinkDown(Instant now, NodeId peer)
    {
        if (_download is { IsWhole: false } && peer == _download.From && !_download.IsWorthWaiting(now))
        {
            Abandon(now, "the link was lost");
        }
    }

    /// <summary>
    /// The file is whole and durable. A report that comes before this fetch has finished its file belongs to an
    /// abandoned fetch of the same slot. It must not count, because no state has been built yet.
    /// </summary>
    public void FileIsDurable(Slot slot)
    {
        if (slot == _download?.Slot && _stage == Stage.Syncing)
        {
            _stage = Stage.Durable;
        }
    }

    /// <summary>The file could not be written.</summary>
    public void FileFailed(Instant now, Slot slot, string why)
    {
        if (slot == _download?.Slot)
        {
            Fail(now, why);
        }
    }

    /// <summary>The state is complete, or could not be built.</summary>
    public void Built(Instant now, in BuildReport report)
    {
        _awaitsDrop &= !report.IsDropped;
        if (report.IsDropped || report.Slot != _download?.Slot)
        {
            return;
        }
        if (report.Error is { } error)
        {
            Fail(now, error);
        }
        else if (_stage == Stage.Building)
        {
            _stage = Stage.Built;
            Configuration = report.Configuration;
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
        if (_download is not { } download)
        {
            return;
        }
        var end = new SnapshotPiece(SnapshotOrigin.Peer, download.Slot, download.Length, default, SnapshotStep.Last);
        if (_stage == Stage.Built && files.TryPost(end))
        {
            _stage = Stage.Syncing;
        }
        if (chosenUpTo >= download.Slot)
        {
            Abandon(now, "the log has come as far");
        }
        else if (download.IsOverdue(now))
        {
            var isThisNodeSlow = Room <= 0 || !isHeard;
            if (isThisNodeSlow || download.TryExcuseSilence(now, isNeeded(download.Slot, download.From)))
            {
                download.AskForNext(now);
            }
            else
            {
                Abandon(now, "no answer comes");
            }
        }
        else if (download.AwaitsRoom)
        {
            download.AskAhead(now, Room);
        }
        else if (download.IsWhole && now - download.ActiveAt >= EndPatience)
        {
            // No failure was reported. The fetch must end nevertheless, because the replica requests no decrees during
            // a fetch.
            Fail(now, "all of it came, and it was not built and durable in time");
        }
    }

    /// <summary>The core has installed the snapshot.</summary>
    public void Installed(Instant now)
    {
        Check.That(_download is not null && _stage == Stage.Durable);
        var took = now - _download.BegunAt;
        _lastSource = (_download.From, _download.Slot, Instant.Min(now + took, now + SourcePatienceMax));
        End(now, SnapshotNoticeKind.Installed, why: null);
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next(Instant now) => _download is { AwaitsRoom: true } ? now + RoomTick
        : IsActive || !DropsAreDone ? now + SnapshotDownload.AskAgainAfter
        : Instant.Never;

    private static void PostDrop(Mailbox<SnapshotPiece> to, ref Slot slot)
    {
        var drop = new SnapshotPiece(SnapshotOrigin.Peer, slot, 0, default, SnapshotStep.Drop);
        if (slot != Slot.Zero && to.TryPost(drop))
        {
            slot = Slot.Zero;
        }
    }

    private void Store(Instant now, SnapshotDownload download, in SnapshotPacket piece)
    {
        var part = new SnapshotPiece(SnapshotOrigin.Peer, piece.Slot, piece.Offset, piece.Bytes, SnapshotStep.Piece);
        if (!files.TryPost(part))
        {
            return; // The apply actor has filled the queue in the meantime.
        }
        download.Advance(now, piece.Bytes.Length);
        var posted = building.TryPost(part with { Step = download.IsWhole ? SnapshotStep.Last : SnapshotStep.Piece });
        Check.That(posted); // Only this object posts there, and there was room.
        download.AskAhead(now, Room);
    }

    private void Fail(Instant now, string why)
    {
        Abandon(now, why);
        _restUntil = now + RestAfterFailure;
    }

    private void Abandon(Instant now, string why)
    {
        var slot = End(now, SnapshotNoticeKind.FetchEnded, why);
        _dropFile = _stage < Stage.Syncing ? slot : Slot.Zero; // A complete file may stay, because it does no harm.
        _dropState = slot;
        _awaitsDrop = true;
    }

    private Slot End(Instant now, SnapshotNoticeKind kind, string? why)
    {
        var ended = _download;
        Check.That(ended is not null);
        _download = null;
        observer.Snapshot(new SnapshotNotice(kind, ended.Slot, ended.Received, now - ended.BegunAt, ended.From, why));
        return ended.Slot;
    }
}

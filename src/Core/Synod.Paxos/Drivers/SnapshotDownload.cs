namespace Synod.Paxos.Drivers;

/// <summary>
/// Fetches a peer's snapshot, one piece at a time. A peer begins the download: it answers a request for decrees that it
/// no longer has with the first piece.
/// </summary>
internal sealed class SnapshotDownload(PeerLinks links, DriverOptions options)
{
    private readonly List<SnapshotPiece> _pieces = [];
    private NodeId _source;
    private PieceRequest _next;
    private Instant _heardAt;
    private Instant _askAt;
    private Snapshot? _complete;

    /// <summary>Null if no download is in progress.</summary>
    public (uint Bytes, uint Total)? Progress => _pieces.Count > 0 ? (_next.Offset, _next.Id.Length) : null;

    /// <exception cref="FormatException">The piece is impossible, or completes a damaged snapshot.</exception>
    public void Step(Instant now, NodeId sender, SnapshotPiece piece, Slot chosenUpTo)
    {
        if (piece.Id.Length > Snapshot.BytesMax || piece.Id.Slot.Number > Slot.NumberMax || piece.Bytes.Length == 0)
        {
            throw new FormatException("It is a piece of an impossible snapshot.");
        }
        var isFirst = _pieces.Count == 0 && _complete is null && piece.Offset == 0 && piece.Id.Slot > chosenUpTo;
        var isNext = _pieces.Count > 0 && sender == _source && _next == new PieceRequest(piece.Id, piece.Offset);
        if (!isFirst && !isNext)
        {
            return;
        }
        _pieces.Add(piece);
        _source = sender;
        _next = new PieceRequest(piece.Id, piece.Offset + (uint)piece.Bytes.Length);
        _heardAt = now;
        _askAt = now;
        if (_next.Offset >= piece.Id.Length)
        {
            SnapshotPiece[] all = [.. _pieces];
            _pieces.Clear();
            _complete = Snapshot.Join(all);
        }
    }

    public Snapshot? TakeComplete()
    {
        var complete = _complete;
        _complete = null;
        return complete;
    }

    /// <summary>Asks for the next piece. If the source is silent, the replica's catch-up finds another one.</summary>
    /// <returns>Whether a download is in progress.</returns>
    public bool Continue(Instant now)
    {
        if (now - _heardAt > options.FailureTimeout * 2)
        {
            _pieces.Clear();
        }
        if (_pieces.Count > 0 && now >= _askAt)
        {
            links.Send(_source, _next);
            _askAt = now + options.RepeatInterval;
        }
        return _pieces.Count > 0;
    }
}

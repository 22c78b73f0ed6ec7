namespace Synod.Storage.Snapshots;

/// <summary>
/// Serves one peer with a snapshot whose file omits values. The complete bytes are computed in order, and stored
/// nowhere. Only the last pieces can be requested again.
/// </summary>
/// <param name="peer">The reader.</param>
/// <param name="file">The snapshot.</param>
/// <param name="next">Returns the next complete chunk. It throws an <see cref="IOException"/> for damage.</param>
internal sealed class SnapshotExport(Paxos.NodeId peer, SnapshotFile file, Func<byte[]> next)
{
    private readonly List<Piece> _pieces = [];
    private ReadOnlyMemory<byte> _rest;
    private long _position;

    public Paxos.NodeId Peer => peer;

    public SnapshotFile File => file;

    /// <summary>The position of the last piece.</summary>
    public long Offset => _pieces is [.., var last] ? last.Offset : -1;

    /// <summary>Whether the peer waits for a piece.</summary>
    public bool IsAsked => _pieces.Exists(static piece => piece.IsAsked);

    /// <summary>Whether a request is near the last pieces. Any other one needs a new export.</summary>
    public bool Reaches(in SnapshotRead read) => _pieces is [var first, ..] && read.Offset >= first.Offset
        && read.Offset < _pieces[^1].End + ((long)SnapshotMailboxes.PiecesMax * read.BytesMax);

    /// <summary>Takes a request. It also stands for the requests before it that were lost.</summary>
    public void Ask(in SnapshotRead read)
    {
        var offset = read.Offset;
        for (var at = _pieces is [] ? offset : _pieces[^1].End; at <= offset && HasRoom; at = _pieces[^1].End)
        {
            _pieces.RemoveRange(0, IsFull ? 1 : 0);
            _pieces.Add(new Piece(at, new byte[Math.Min(read.BytesMax, file.WholeBytes - at)]) { IsAsked = true });
        }

        _pieces.Find(piece => piece.Offset == offset)?.IsAsked = true;
    }

    /// <summary>Computes at most one chunk, because the journal waits meanwhile.</summary>
    /// <returns>The first requested piece, if it is complete.</returns>
    public Piece? Step()
    {
        var piece = _pieces.Find(static piece => piece.IsAsked)!;
        if (_position < piece.End)
        {
            _rest = _rest.IsEmpty ? next() : _rest;
            var count = (int)Math.Min(_rest.Length, piece.End - _position);
            var skipped = (int)Math.Clamp(piece.Offset - _position, 0, count);
            _rest.Span[skipped..count].CopyTo(piece.Bytes.AsSpan((int)Math.Max(_position - piece.Offset, 0)));
            _rest = _rest[count..];
            _position += count;
        }

        piece.IsAsked = _position < piece.End;
        return piece.IsAsked ? null : piece;
    }

    private bool IsFull => _pieces.Count == SnapshotMailboxes.PiecesMax;

    private bool HasRoom => !IsFull || !_pieces[0].IsAsked;

    internal sealed record Piece(long Offset, byte[] Bytes)
    {
        public long End => Offset + Bytes.Length;

        public bool IsAsked { get; set; }
    }
}

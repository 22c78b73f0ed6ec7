namespace Synod.Paxos.Drivers;

/// <summary>The <see cref="AppliedState"/> after a slot, as bytes. It is stored and sent in the same pieces.</summary>
internal sealed class Snapshot(Slot slot, ReadOnlyMemory<byte> bytes)
{
    /// <summary>The machine's state, and room for the sessions of all members.</summary>
    public const int BytesMax = ReplicatedLog.StateBytesMax + (2 << 20);

    private const int PieceBytes = Driver.ValueBytesMax;

    public SnapshotId Id { get; } = new(slot, (uint)bytes.Length, Crc32C.Of(bytes.Span));

    public Slot Slot => Id.Slot;

    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <returns>Null if there are no pieces.</returns>
    /// <exception cref="FormatException">The pieces are not those of one whole snapshot.</exception>
    public static Snapshot? Join(IEnumerable<SnapshotPiece> pieces)
    {
        var writer = new StateWriter();
        SnapshotId? id = null;
        foreach (var piece in pieces)
        {
            id = piece.Id;
            piece.Bytes.Span.CopyTo(writer.Take(piece.Bytes.Length));
        }
        if (id is null)
        {
            return null;
        }
        var joined = new Snapshot(id.Value.Slot, writer.Written.ToArray());
        return joined.Id == id ? joined : throw new FormatException($"The snapshot of slot {joined.Slot} is damaged.");
    }

    public SnapshotPiece PieceAt(uint offset) =>
        new(Id, offset, new Value(bytes.Slice((int)offset, Math.Min(PieceBytes, bytes.Length - (int)offset))));

    public IEnumerable<SnapshotPiece> Pieces()
    {
        for (var offset = 0u; offset < Id.Length; offset += PieceBytes)
        {
            yield return PieceAt(offset);
        }
    }
}

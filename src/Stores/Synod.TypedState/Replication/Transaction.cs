using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.TypedState.Indexes;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Replication;

/// <summary>
/// What the log of a typed state contains: the changes of some commands, and the rows on which they depend.
/// </summary>
/// <param name="Writer">Identifies the sender.</param>
/// <param name="Conflicts">The failed transactions of the sender since its last commit. Slow ones count more.</param>
internal sealed record Transaction(ulong Writer, uint Conflicts)
{
    /// <summary>The revision that the whole state must have; null if the commands depend only on single rows.</summary>
    public ulong? Revision { get; set; }

    /// <summary>The stamps that rows must have; 0 for a row that must be absent.</summary>
    public SortedDictionary<RowKey, ulong> Reads { get; } = [];

    /// <summary>The ranges that must be as they were.</summary>
    public List<(RowSpan Span, RangeSummary Summary)> Spans { get; } = [];

    /// <summary>
    /// The new rows in the order of their commands; null for a removed one. A key can repeat, because subscribers see
    /// each step.
    /// </summary>
    public List<(RowKey Key, Row? Row)> Writes { get; } = [];

    /// <summary>Null without a request id, and before the gate of format 9.</summary>
    public IdChanges? Ids { get; set; }

    /// <summary>The lowest format that can hold it.</summary>
    public byte Format => Ids is not null ? RowStore.IdFormat
        : Writes.Exists(IsOfIndex) ? Writes.Where(IsOfIndex).Max(static write => IndexDefinition.FormatOf(write.Row))
        : Spans.Count > 0 ? RowStore.IndexFormat : RowStore.FirstFormat;

    /// <exception cref="FormatException">Skipping them would lose a change, so the replica stops.</exception>
    public static Transaction Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes.ToArray());
        var format = reader.U8();
        var read = new Transaction(reader.U64(), reader.U32()) { Revision = reader.Flag() ? reader.U64() : null };
        for (var count = reader.U32(); count > 0 && !reader.IsBad; count--)
        {
            read.Reads[RowKey.Read(ref reader)] = reader.U64();
        }
        for (var count = reader.U32(); count > 0 && !reader.IsBad; count--)
        {
            read.Writes.Add((RowKey.Read(ref reader), reader.Flag() ? Row.Read(ref reader) : null));
        }
        for (var count = format >= RowStore.IndexFormat ? reader.U32() : 0; count > 0 && !reader.IsBad; count--)
        {
            read.Spans.Add((RowSpan.Read(ref reader), new(unchecked((int)reader.U32()), reader.U64())));
        }
        read.Ids = format >= RowStore.IdFormat ? IdChanges.Read(ref reader) : null;
        return format == read.Format && reader is { IsBad: false, IsAtEnd: true } ? read : throw new FormatException(
            "the log has a command of another kind of state machine; register the typed one under a new name");
    }

    /// <summary>Whether the commands would read the same in these rows.</summary>
    public bool HoldsIn(Rows rows) => (Revision ?? rows.Revision) == rows.Revision && ChangedTableIn(rows) is null
        && (Ids?.HoldsIn(rows) ?? !MayMissIdIn(rows));

    /// <summary>A table in which a row or range that the commands have read has changed; null if none has.</summary>
    public string? ChangedTableIn(Rows rows) =>
        Reads.FirstOrDefault(read => rows.StampOf(read.Key) != read.Value).Key.Table
        ?? Spans.Find(read => rows.SummaryOf(read.Span) != read.Summary).Span.Table;

    public byte[] ToBytes()
    {
        var into = new ByteWriter(256);
        into.U8(Format);
        into.U64(Writer);
        into.U32(Conflicts);
        into.U8(Revision is null ? (byte)0 : (byte)1);
        if (Revision is { } revision)
        {
            into.U64(revision);
        }
        into.U32((uint)Reads.Count);
        foreach (var (key, stamp) in Reads)
        {
            key.Write(into);
            into.U64(stamp);
        }
        into.U32((uint)Writes.Count);
        foreach (var (key, row) in Writes)
        {
            key.Write(into);
            into.U8(row is null ? (byte)0 : (byte)1);
            row?.Write(into);
        }
        if (Format >= RowStore.IndexFormat)
        {
            into.U32((uint)Spans.Count);
            foreach (var (span, summary) in Spans)
            {
                span.Write(into);
                into.U32((uint)summary.Count);
                into.U64(summary.Newest);
            }
        }
        Ids?.Write(into);
        return into.Span.ToArray();
    }

    /// <summary>A writer that has not seen the gate open looks only for the answer, which may be dropped.</summary>
    private bool MayMissIdIn(Rows rows) =>
        rows.Ids is not null && Reads.Keys.Any(static key => key.Table == RowKey.Answers);

    private static bool IsOfIndex((RowKey Key, Row? Row) write) => write.Key.Table == RowKey.Indexes;
}

/// <summary>The outcome of a <see cref="Transaction"/>.</summary>
internal sealed class TransactionOutcome(byte code) : Outcome
{
    private readonly byte[] _bytes = [code];

    public static TransactionOutcome Committed { get; } = new(1);

    public static TransactionOutcome Conflict { get; } = new(0);

    /// <summary>Also reads the outcome that a client session has kept.</summary>
    public static bool IsCommitted(Outcome outcome) => outcome.ToBytes().Span.SequenceEqual(Committed._bytes);

    public override ReadOnlyMemory<byte> ToBytes() => _bytes;
}

using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Objects.Storage;

namespace Synod.Objects.Transactions;

/// <summary>The state of a transaction that is not committed. The numbers are stored.</summary>
internal enum OpenState : byte
{
    /// <summary>It collects operations and holds no locks.</summary>
    Collecting = 0,

    /// <summary>Its vote waits for objects that other transactions have locked.</summary>
    Waiting = 1,

    /// <summary>Its vote has succeeded: it holds its locks, and the next step is certain to succeed.</summary>
    Voted = 2,

    /// <summary>Its vote has found conflicts. Their objects stay locked for its next vote.</summary>
    Conflicting = 3,
}

/// <summary>A transaction that is not committed.</summary>
internal sealed class OpenTransaction(IMapReader map, TransactionKey key)
{
    private const int BytesPerStep = 32;

    public TransactionKey Key => key;

    public OpenState State { get; set; }

    /// <summary>Grows with each command of the transaction, so that others can see whether its process is alive.</summary>
    public ulong Step { get; set; }

    /// <summary>The bytes of the operations. An operation can begin in one piece and end in another one.</summary>
    public PieceSequence Pieces { get; } = new(map, key);

    /// <summary>The number of chunks of blobs that were uploaded.</summary>
    public uint Chunks { get; set; }

    /// <summary>
    /// The place among the transactions that wait; 0 before its first conflict or wait. Later votes keep it.
    /// </summary>
    public ulong WaitingSince { get; set; }

    /// <summary>The number that the client demands; 0 for the next one.</summary>
    public ulong DemandedTid { get; set; }

    public TransactionInfo Info { get; set; } = TransactionInfo.None;

    /// <summary>The operations up to the last vote.</summary>
    public List<Operation> Operations { get; } = [];

    /// <summary>The objects with conflicts, in all votes of the transaction.</summary>
    public SortedSet<ulong> Conflicts { get; } = [];

    /// <summary>What the transaction writes; set while it is voted.</summary>
    public IReadOnlyList<PlannedWrite> Writes { get; set; } = [];

    /// <summary>The objects that it has locked for writing.</summary>
    public IReadOnlyCollection<ulong> LockedWrites { get; set; } = [];

    /// <summary>The objects that it has locked for reading.</summary>
    public IReadOnlyCollection<ulong> LockedReads { get; set; } = [];

    /// <summary>
    /// Whether every chunk has arrived. Chunks are missing if the transaction had expired while they were uploaded.
    /// </summary>
    public bool HasAllChunks =>
        Chunks == Operations.Where(static each => each.Kind == OperationKind.Blob).Sum(static each => (uint)each.Tid);

    /// <summary>Reads the operations of the pieces since the last vote.</summary>
    /// <returns>False if they are malformed, or if a piece is missing.</returns>
    public bool TryReadOperations(CommandPauses? pauses = null)
    {
        var from = Pieces.Length;
        return Pieces.TryJoin() && Operation.TryRead(Read, from, Pieces.Length, Operations);

        ReadOnlyMemory<byte> Read(long start, int length)
        {
            pauses?.Spend(Operation.Steps + (length / BytesPerStep));
            return Pieces.Read(start, length);
        }
    }

    public ReadOnlyMemory<byte> Header()
    {
        var writer = new ByteWriter(64);
        writer.U8((byte)State);
        writer.U64(Step);
        writer.U32(Chunks);
        writer.U64(WaitingSince);
        writer.U64(DemandedTid);
        Info.Write(writer);
        foreach (var oid in Conflicts)
        {
            writer.U64(oid);
        }
        return writer.Memory;
    }

    /// <summary>Reads a transaction without its pieces.</summary>
    /// <param name="map">Where the pieces are.</param>
    /// <param name="key">Its key.</param>
    /// <param name="header">What <see cref="Header"/> returned.</param>
    public static OpenTransaction Read(IMapReader map, TransactionKey key, ReadOnlyMemory<byte> header)
    {
        var reader = new ByteReader(header);
        var open = new OpenTransaction(map, key)
        {
            State = (OpenState)reader.U8(),
            Step = reader.U64(),
            Chunks = reader.U32(),
            WaitingSince = reader.U64(),
            DemandedTid = reader.U64(),
            Info = TransactionInfo.Read(ref reader),
        };
        while (!reader.IsAtEnd)
        {
            open.Conflicts.Add(reader.U64());
        }
        return open;
    }
}

/// <summary>A write of a transaction whose vote has succeeded.</summary>
/// <param name="Oid">The object.</param>
/// <param name="Data">The new content; null deletes it.</param>
/// <param name="DataTid">The transaction whose content an undo uses again, or 0.</param>
/// <param name="Blob">The blob of the new revision, or null.</param>
internal readonly record struct PlannedWrite(ulong Oid, LazyRecord? Data, ulong DataTid, BlobPlace? Blob);

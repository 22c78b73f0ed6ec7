using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Api.Zeo.Connections;

/// <summary>The transaction that a client has begun.</summary>
/// <param name="number">The client's number.</param>
/// <param name="key">Its key in the cluster.</param>
/// <param name="info">What the client says about it.</param>
/// <param name="demandedTid">The number that it must get; 0 for the next one.</param>
/// <param name="budget">The memory of all open transactions.</param>
internal sealed class ClientTransaction(
    ulong number, TransactionKey key, TransactionInfo info, ulong demandedTid, TransactionBudget budget)
{
    /// <summary>Each operation takes some hundred bytes of memory on every server, from the vote to the commit.</summary>
    public const int OperationsMax = 2_000_000;

    /// <summary>Other commits wait while the records of a transaction are copied. Blobs do not count.</summary>
    public const int BytesMax = 256 * 1024 * 1024;

    private const int OperationMemoryBytes = 512;

    /// <summary>The buffer of operations grows by doubling, and the database keeps two pieces in memory.</summary>
    private const int PieceCopies = 4;

    private long _reservedBytes;
    private long _bytes;
    private int _operations;

    public ulong Number => number;

    public TransactionKey Key => key;

    public TransactionInfo Info { get; private set; } = info;

    public ulong DemandedTid => demandedTid;

    /// <summary>Whether the limits of <see cref="LongTransactions"/> hold.</summary>
    public bool MustBeShort { get; init; }

    /// <summary>The operations that were not sent to the cluster yet.</summary>
    public OperationWriter Operations { get; set; } = new();

    /// <summary>The number of pieces that were sent.</summary>
    public uint Pieces { get; set; }

    /// <summary>The number of parts that were sent and not carried out.</summary>
    public int Unapplied { get; set; }

    /// <summary>The number of blobs.</summary>
    public uint Blobs { get; set; }

    /// <summary>The number of chunks of the blob that arrives.</summary>
    public uint Chunks { get; set; }

    /// <summary>The request that waits for the end of a vote or commit.</summary>
    public ReadOnlyMemory<byte> Request { get; set; }

    /// <summary>Why the transaction cannot be committed, although the cluster has not refused it; otherwise null.</summary>
    public string? Problem { get; set; }

    /// <summary>How many conflicts its votes have found.</summary>
    public int Conflicts { get; set; }

    public ClientStep Step { get; set; }

    /// <summary>Counts the operation of a call. A chunk of a blob has no bytes here, and does not count.</summary>
    /// <returns>False if the transaction is refused. Then it has a <see cref="Problem"/>.</returns>
    public bool TryCount(int bytes)
    {
        _bytes += bytes;
        _operations += bytes > 0 ? 1 : 0;
        Problem ??= MustBeShort ? LongTransactions.ProblemOf(_operations, _bytes) : null;
        Problem ??= _bytes > BytesMax ? $"the transaction has more than {BytesMax} bytes; commit it in parts, or use blobs"
            : _operations > OperationsMax ? $"the transaction has more than {OperationsMax} objects; commit it in parts"
            : (long)_operations * OperationMemoryBytes > budget.SingleBytesMax
                ? "the transaction has too many objects for the memory of this server; commit it in parts"
            : !TryReserve() ? "open transactions are at their memory limit on this server; run this one again later"
            : null;
        if (Problem is not null)
        {
            // No vote will send these bytes, and the budget does not count the last ones.
            (Operations, Info) = (new OperationWriter(), TransactionInfo.None);
            // The database keeps its pieces until the abort. The rest is returned, so that other transactions can grow.
            var kept = Pieces == 0 ? 0 : Math.Min(_reservedBytes, PieceCopies * TransactionCalls.PieceBytes);
            budget.TryChange(Interlocked.Exchange(ref _reservedBytes, kept), kept);
        }
        return Problem is null;
    }

    /// <summary>Counts the objects of an undo. <see cref="TryCount"/> follows, and counts one of them.</summary>
    public void CountUndone(int objects, long bytes) =>
        (_operations, _bytes) = (_operations + Math.Max(0, objects - 1), _bytes + bytes);

    /// <summary>Makes the next vote fail, and returns most of the transaction's memory.</summary>
    public void Refuse(string problem)
    {
        Problem = problem;
        TryCount(0);
    }

    public void ReleaseMemory() => budget.TryChange(Interlocked.Exchange(ref _reservedBytes, 0), 0);

    private bool TryReserve()
    {
        var infoBytes = Info.User.Length + Info.Description.Length + Info.Extension.Length;
        var estimate = (PieceCopies * (infoBytes + Math.Min(_bytes, TransactionCalls.PieceBytes)))
            + ((long)_operations * OperationMemoryBytes);
        if (!budget.TryChange(_reservedBytes, estimate))
        {
            return false;
        }
        _reservedBytes = estimate;
        return true;
    }
}

/// <summary>What the server does for a client's transaction.</summary>
internal enum ClientStep
{
    /// <summary>It collects operations. They may follow a vote with conflicts.</summary>
    Collecting,

    /// <summary>It waits for the result of a vote.</summary>
    Voting,

    /// <summary>The vote has succeeded.</summary>
    Voted,

    /// <summary>It waits for the commit.</summary>
    Committing,

    /// <summary>It has ended in the cluster.</summary>
    Ended,
}

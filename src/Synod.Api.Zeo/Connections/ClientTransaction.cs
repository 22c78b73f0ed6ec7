using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>The transaction that a client has begun.</summary>
/// <param name="number">The client's number.</param>
/// <param name="key">Its key in the cluster.</param>
/// <param name="info">What the client says about it.</param>
/// <param name="demandedTid">The number that it must get; 0 for the next one.</param>
internal sealed class ClientTransaction(ulong number, TransactionKey key, TransactionInfo info, ulong demandedTid)
{
    /// <summary>Each operation takes some hundred bytes of memory on every server, from the vote to the commit.</summary>
    public const int OperationsMax = 2_000_000;

    /// <summary>Other commits wait while the records of a transaction are copied. Blobs do not count.</summary>
    public const int BytesMax = 256 * 1024 * 1024;

    private long _bytes;
    private int _operations;

    public ulong Number => number;

    public TransactionKey Key => key;

    public TransactionInfo Info => info;

    public ulong DemandedTid => demandedTid;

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
    /// <returns>False if the transaction is too large now. Then it has a <see cref="Problem"/>.</returns>
    public bool TryCount(int bytes)
    {
        _bytes += bytes;
        _operations += bytes > 0 ? 1 : 0;
        Problem ??= _bytes > BytesMax ? $"the transaction has more than {BytesMax} bytes; commit it in parts, or use blobs"
            : _operations > OperationsMax ? $"the transaction has more than {OperationsMax} objects; commit it in parts"
            : null;
        return Problem is null;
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

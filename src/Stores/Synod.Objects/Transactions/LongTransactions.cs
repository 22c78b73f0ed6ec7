using Synod.Objects.Storage;

namespace Synod.Objects.Transactions;

/// <summary>The limits of a server that refuses long writes. Both together take 200 ms. See decision 0076.</summary>
internal static class LongTransactions
{
    public const int ObjectsMax = 12_000;

    /// <summary>The bytes of the records. Blobs do not count.</summary>
    public const int BytesMax = 16 << 20;

    /// <summary>Why a transaction is refused, or null.</summary>
    public static string? ProblemOf(long objects, long bytes) =>
        objects > ObjectsMax ? Problem($"{ObjectsMax} objects", "commit it in parts")
        : bytes > BytesMax ? Problem($"{BytesMax} bytes", "commit it in parts, or use blobs") : null;

    /// <summary>The bytes that an undo compares or copies. The count stops above a limit.</summary>
    public static long BytesOfUndo(ObjectTables tables, CommittedTransaction undone)
    {
        var bytes = 0L;
        foreach (var oid in undone.Oids.TakeWhile(_ => ProblemOf(undone.Oids.Count, bytes) is null))
        {
            tables.TryGet(oid, undone.Tid, out var written);
            tables.TryGetBefore(oid, undone.Tid, out var before, out _);
            bytes += Math.Max(written.Data.GetValueOrDefault().Length, before.Data.GetValueOrDefault().Length);
        }
        return bytes;
    }

    private static string Problem(string limit, string remedy) =>
        $"the transaction has more than {limit}, the limit of --refuse-long-writes; {remedy}, or send it to a server "
        + "without that setting";
}

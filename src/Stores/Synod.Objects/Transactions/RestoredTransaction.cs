using Synod.Contracts.Messages;
using Synod.Objects.Storage;

namespace Synod.Objects.Transactions;

/// <summary>A transaction of another database, which gets the same number here.</summary>
/// <param name="Tid">Its number.</param>
/// <param name="Info">What its client has said about it.</param>
/// <param name="Writes">Its objects, in ascending order.</param>
internal sealed record RestoredTransaction(ulong Tid, TransactionInfo Info, IReadOnlyList<PlannedWrite> Writes)
{
    /// <summary>Reads the transactions of a command.</summary>
    /// <param name="reader">The rest of the command.</param>
    /// <param name="lastTid">All transactions must have higher numbers, in ascending order.</param>
    /// <returns>Null if the command is malformed.</returns>
    public static IReadOnlyList<RestoredTransaction>? ReadAll(ref ByteReader reader, ulong lastTid)
    {
        var all = new List<RestoredTransaction>();
        while (!reader.IsAtEnd)
        {
            var (tid, info, operations) = (reader.U64(), TransactionInfo.Read(ref reader), new List<Operation>());
            if (!Operation.TryRead(reader.Bytes(), operations) || reader.IsBad
                || tid <= lastTid || tid > TransactionTime.Last)
            {
                return null;
            }
            var writes = new SortedDictionary<ulong, PlannedWrite>();
            foreach (var (kind, oid, dataTid, data) in operations)
            {
                if (kind != OperationKind.Restore || oid > VotePlan.OidMax)
                {
                    return null;
                }
                writes[oid] = new PlannedWrite(oid, data, dataTid, null); // The last one counts.
            }
            all.Add(new RestoredTransaction(tid, info, [.. writes.Values]));
            lastTid = tid;
        }
        return reader.IsBad ? null : all;
    }
}

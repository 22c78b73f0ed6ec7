using MessagePack;
using Synod.Api.Zeo.Protocol;
using Synod.Node.Limits;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Calls that copy many transactions at once, for <c>synod objects</c>. Clients of ZEO do not have them.
/// </summary>
internal sealed class CopyCalls(ZeoConnection connection)
{
    /// <summary>An answer ends after this size. Other clients wait while it is created.</summary>
    private const int AnswerBytes = 512 * 1024;

    /// <summary>About the size of a record without content.</summary>
    private const int RecordBytes = 32;

    public ZeoCall[] All =>
    [
        new("copyTransactions", Copy),
        new("restoreTransactions", Restore, MayBeLong: true),
    ];

    /// <summary>Writes the number of a transaction, and what its client has said about it: five values.</summary>
    public static void WriteInfo(ref MessagePackWriter writer, CommittedTransaction transaction, ulong packedUpTo)
    {
        var (tid, info) = (transaction.Tid, transaction.Info);
        ZeoMessage.WriteId(ref writer, tid);
        // In a copy it must not be undone either, because earlier revisions are missing.
        writer.WriteString(((char)(tid <= packedUpTo ? TransactionInfo.Packed : info.Status)).ToString());
        writer.WriteBinary(info.User.Span);
        writer.WriteBinary(info.Description.Span);
        if (info.Extension.IsEmpty)
        {
            writer.WriteMapHeader(0);
        }
        else
        {
            writer.WriteRaw(info.Extension.Span);
        }
    }

    /// <summary>Writes the content of a revision, and the transaction whose content it is: two values.</summary>
    public static void WriteContent(ref MessagePackWriter writer, in Revision revision)
    {
        if (revision.Data is { } data)
        {
            writer.WriteBinary(data.Span);
        }
        else
        {
            writer.WriteNil();
        }
        ZeoMessage.WriteIdOrNil(ref writer, revision.DataTid);
    }

    /// <summary>
    /// Returns transactions from a number on. If the last one is long, the client continues within it.
    /// </summary>
    private void Copy(ZeoRequest request)
    {
        var reader = request.Read();
        var (tid, place) = (reader.ReadId(), checked((int)reader.ReadUInt32()));
        connection.Query(request, linearizable: false, isScan: true, answer: database =>
        {
            var parts = Collect(database, tid, place);
            return ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
            {
                writer.WriteArrayHeader(parts.Count);
                foreach (var (transaction, records, next) in parts)
                {
                    writer.WriteArrayHeader(7);
                    WriteInfo(ref writer, transaction, database.Progress.PackedUpTo);
                    writer.WriteArrayHeader(records.Count);
                    foreach (var (oid, revision) in records)
                    {
                        writer.WriteArrayHeader(4);
                        ZeoMessage.WriteId(ref writer, oid);
                        WriteContent(ref writer, revision);
                        writer.WriteBoolean(database.Tables.BlobChunks(oid, transaction.Tid) is not null);
                    }
                    writer.WriteInt64(next);
                }
            });
        });
    }

    private static List<Part> Collect(ObjectDatabase database, ulong tid, int place)
    {
        var parts = new List<Part>();
        var bytes = 0L;
        while (bytes < AnswerBytes && database.Tables.TryGetTransactionFrom(tid, out var found))
        {
            place = found.Tid == tid ? place : 0;
            var records = new List<(ulong Oid, Revision Revision)>();
            for (; place < found.Oids.Count && bytes < AnswerBytes; place++)
            {
                if (database.Tables.TryGet(found.Oids[place], found.Tid, out var revision))
                {
                    records.Add((found.Oids[place], revision));
                }
                bytes += RecordBytes + revision.Data.GetValueOrDefault().Length; // Also for a packed revision.
            }
            bytes += RecordBytes + found.Info.User.Length + found.Info.Description.Length + found.Info.Extension.Length;
            parts.Add(new Part(found, records, place < found.Oids.Count ? place : 0));
            (tid, place) = (found.Tid + 1, 0);
        }
        return parts;
    }

    /// <summary>
    /// Adds transactions with their numbers. The answer is false if the client does not know the newest transaction.
    /// </summary>
    private void Restore(ZeoRequest request)
    {
        if (connection.IsReadOnly)
        {
            connection.Answer(ZeoErrors.ReadOnly(request.Id));
            return;
        }
        var reader = request.Read();
        var lastTid = reader.ReadId();
        var transactions = new List<(ulong Tid, TransactionInfo Info, byte[] Operations)>();
        var objects = 0L;
        for (var left = reader.ReadArrayHeader(); left > 0; left--)
        {
            transactions.Add(ReadTransaction(ref reader, ref objects));
        }
        var command = ObjectCommands.RestoreTransactions(lastTid, transactions);
        var problem = command.Length > MemoryBudget.RequestBytesMost
            ? $"the transactions have more than {MemoryBudget.RequestBytesMost} bytes"
            : transactions.Select(static each => ZeoExtension.ProblemOf(each.Info.Extension))
                .FirstOrDefault(static each => each is not null)
                ?? connection.Database!.Hub.Clock.ProblemOf(transactions.LastOrDefault().Tid);
        problem ??= connection.RefusesLongWrites ? LongTransactions.ProblemOf(objects, command.Length) : null;
        if (problem is not null)
        {
            connection.Answer(ZeoErrors.Transaction(request.Id, problem));
            return;
        }
        var id = request.Id; // Otherwise the callback would keep the whole message in memory.
        connection.Submit(command, outcome => connection.Answer(
            ZeoMessage.Answer(id, (ref MessagePackWriter writer) => writer.WriteBoolean(((CommandDone)outcome).IsDone))));
    }

    private static (ulong Tid, TransactionInfo Info, byte[] Operations) ReadTransaction(
        ref MessagePackReader reader, ref long objects)
    {
        if (reader.ReadArrayHeader() != 6)
        {
            throw new MessagePackSerializationException("a restored transaction has six parts");
        }
        var tid = reader.ReadId();
        var status = reader.ReadData() is { Length: 1 } text ? text.Span[0] : TransactionInfo.None.Status;
        var (user, description) = (reader.ReadData(), reader.ReadData());
        var extension = reader.ReadExtension();
        var (operations, count) = (new OperationWriter(), reader.ReadArrayHeader());
        objects += Math.Max(1, count);
        for (var left = count; left > 0; left--)
        {
            if (reader.ReadArrayHeader() != 3)
            {
                throw new MessagePackSerializationException("a restored object has three parts");
            }
            var oid = reader.ReadId();
            var data = reader.TryReadNil() ? default(ReadOnlyMemory<byte>?) : reader.ReadData();
            operations.Restore(oid, reader.ReadId(), data);
        }
        var info = new TransactionInfo(status, user, description, extension);
        return (tid, info, operations.Take());
    }

    /// <summary>A transaction, or a part of it.</summary>
    /// <param name="Transaction">The transaction.</param>
    /// <param name="Records">Its objects.</param>
    /// <param name="Next">Where the client continues; 0 if this is the end of the transaction.</param>
    private readonly record struct Part(
        CommittedTransaction Transaction, IReadOnlyList<(ulong Oid, Revision Revision)> Records, int Next);
}

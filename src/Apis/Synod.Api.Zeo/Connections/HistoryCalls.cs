using System.Text;
using MessagePack;
using Synod.Api.Zeo.Protocol;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>Calls about the past: revisions of an object, transactions that can be undone, packing and blobs.</summary>
internal sealed class HistoryCalls(ZeoConnection connection)
{
    public ZeoCall[] All =>
    [
        new("history", History),
        new("undoLog", request => UndoLog(request, hasFilter: false)),
        new("undoInfo", request => UndoLog(request, hasFilter: true)),
        new("sendBlob", SendBlob),
        new("pack", Pack),
    ];

    /// <summary>The transaction of an undo id: its number in Base64.</summary>
    public static ulong TidOf(ReadOnlyMemory<byte> undoId)
    {
        Span<byte> bytes = stackalloc byte[16];
        return Convert.TryFromBase64String(Encoding.ASCII.GetString(undoId.Span), bytes, out var length) && length == 8
            ? System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(bytes)
            : throw new MessagePackSerializationException("an undo id is malformed");
    }

    private void History(ZeoRequest request)
    {
        var reader = request.Read();
        var oid = reader.ReadId();
        var most = request.Count > 1 ? reader.ReadInt32() : 1;
        connection.Searches.Submit(request, (tables, progress) =>
        {
            var found = new List<(int Size, CommittedTransaction Transaction)>();
            for (var before = ulong.MaxValue; found.Count < most
                && tables.TryGetBefore(oid, before, out var revision, out _); before = revision.Tid)
            {
                if (tables.TryGetTransaction(revision.Tid, out var transaction))
                {
                    found.Add((revision.Data.GetValueOrDefault().Length, transaction with { Oids = [] }));
                }
            }
            return found.Count == 0 || tables.IsForgotten(oid) ? ZeoErrors.Missing(request.Id, oid)
                : ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
                {
                    writer.WriteArrayHeader(found.Count);
                    foreach (var (size, transaction) in found)
                    {
                        Describe(ref writer, transaction, size, "tid");
                    }
                });
        });
    }

    private void UndoLog(ZeoRequest request, bool hasFilter)
    {
        var reader = request.Read();
        var (first, last) = (reader.ReadInt32(), reader.ReadInt32());
        var filter = hasFilter && !reader.TryReadNil() ? ReadFilter(ref reader) : [];
        var count = last < 0 ? -last : last - first;
        connection.Searches.Submit(request, (tables, progress) =>
        {
            var found = new List<CommittedTransaction>();
            var skipped = 0;
            for (var upTo = progress.LastTid; found.Count < count && upTo > progress.PackedUpTo
                && tables.TryGetTransactionUpTo(upTo, out var transaction)
                && transaction.Tid > progress.PackedUpTo && !transaction.Info.IsPacked;
                upTo = transaction.Tid - 1)
            {
                if (filter.All(pair => Matches(transaction.Info, pair)) && skipped++ >= first)
                {
                    found.Add(transaction);
                }
            }
            return ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
            {
                writer.WriteArrayHeader(found.Count);
                foreach (var transaction in found)
                {
                    Describe(ref writer, transaction, SizeOf(tables, transaction), "id");
                }
            });
        });
    }

    private void Pack(ZeoRequest request)
    {
        if (!connection.Access.MayWrite)
        {
            connection.Access.Denied(request.Method);
            connection.Answer(ZeoErrors.ReadOnly(request.Id));
            return;
        }
        var reader = request.Read();
        var seconds = reader.NextMessagePackType == MessagePackType.Float ? reader.ReadDouble() : reader.ReadInt64();
        var time = double.IsNaN(seconds)
            ? throw new MessagePackSerializationException("the time is not a number")
            : DateTime.UnixEpoch.AddSeconds(Math.Clamp(seconds, 0, 1e11));
        var waits = request.Count < 2 || reader.ReadTruth();
        _ = PackAsync(request.Id, time, waits);
    }

    private async Task PackAsync(ReadOnlyMemory<byte> id, DateTime time, bool waits)
    {
        var answer = ZeoMessage.Nil(id);
        if (!waits)
        {
            connection.Send(answer);
        }
        await connection.Database!.Packs.WaitAsync().ConfigureAwait(false);
        try
        {
            var job = new Databases.PackJob(
                connection.Node, connection.Database.RemovesUnreachable, connection.OtherDatabases);
            await job.RunAsync(TransactionTime.Of(time)).ConfigureAwait(false);
            if (job.Referrer is { } referrer)
            {
                connection.PackKeptObjects(referrer);
            }
            connection.Send(ZeoMessage.Info(await job.ReadProgressAsync().ConfigureAwait(false)));
        }
        catch (Exception failed) when (failed is Databases.PackFailedException or Objects.Packing.UnreadableRecordException)
        {
            answer = ZeoErrors.WithText(id, "ZODB.POSException.StorageError", failed.Message);
            connection.PackFailed(failed.Message); // A client that does not wait gets no error.
        }
#pragma warning disable CA1031 // Without an answer, the client would wait without end.
        catch (Exception failed)
#pragma warning restore CA1031
        {
            connection.Close($"a pack has failed: {failed}");
        }
        finally
        {
            connection.Database.Packs.Release();
        }
        if (waits)
        {
            connection.Send(answer);
        }
        connection.RequestEnded();
    }

    private void SendBlob(ZeoRequest request)
    {
        var reader = request.Read();
        var (oid, tid) = (reader.ReadId(), reader.ReadId());
        SendChunk(request, oid, tid, null);
    }

    /// <summary>
    /// Sends one chunk in each query, so that other clients do not wait for a large blob. The next one follows when the
    /// client has taken most of the earlier ones.
    /// </summary>
    private void SendChunk(ZeoRequest request, ulong oid, ulong tid, uint? chunk) =>
        connection.Queries.Submit(
            linearizable: false,
            database =>
            {
                if (database.Tables.BlobChunks(oid, tid) is not { } chunks)
                {
                    connection.Answer(ZeoErrors.Missing(request.Id, oid));
                    return;
                }
                if (chunk is not { } next)
                {
                    connection.Send(Push("receiveBlobStart", oid, tid, null));
                    next = 0;
                }
                if (next < chunks)
                {
                    connection.Send(Push("receiveBlobChunk", oid, tid, database.Tables.BlobChunk(oid, tid, next)));
                    _ = ContinueAsync(request, oid, tid, next + 1);
                    return;
                }
                connection.Send(Push("receiveBlobStop", oid, tid, null));
                connection.Answer(ZeoMessage.Nil(request.Id));
            });

    private async Task ContinueAsync(ZeoRequest request, ulong oid, ulong tid, uint chunk)
    {
        try
        {
            await connection.WaitForBlobRoomAsync().ConfigureAwait(false);
            SendChunk(request, oid, tid, chunk);
        }
        catch (OperationCanceledException)
        {
            // The client has closed the connection.
        }
    }

    private static byte[] Push(string name, ulong oid, ulong tid, ReadOnlyMemory<byte>? chunk) =>
        ZeoMessage.Push(name, (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(chunk is null ? 2 : 3);
            ZeoMessage.WriteId(ref writer, oid);
            ZeoMessage.WriteId(ref writer, tid);
            if (chunk is { } bytes)
            {
                writer.WriteBinary(bytes.Span);
            }
        });

    /// <summary>Writes a map about a transaction, with the entries that the client has added.</summary>
    private static void Describe(ref MessagePackWriter writer, CommittedTransaction transaction, long size, string idName)
    {
        var extension = new MessagePackReader(transaction.Info.Extension);
        var added = transaction.Info.Extension.IsEmpty || extension.TryReadNil() ? 0 : extension.ReadMapHeader();
        writer.WriteMapHeader(5 + added);
        writer.WriteString(idName);
        if (idName == "id")
        {
            Span<byte> tid = stackalloc byte[sizeof(ulong)];
            System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(tid, transaction.Tid);
            writer.WriteBinary(Encoding.ASCII.GetBytes(Convert.ToBase64String(tid)).AsSpan());
        }
        else
        {
            ZeoMessage.WriteId(ref writer, transaction.Tid);
        }
        writer.WriteString("time");
        var time = TransactionTime.TimeOf(transaction.Tid) ?? DateTime.UnixEpoch;
        writer.WriteDouble((time - DateTime.UnixEpoch).TotalSeconds);
        writer.WriteString("user_name");
        writer.WriteBinary(transaction.Info.User.Span);
        writer.WriteString("description");
        writer.WriteBinary(transaction.Info.Description.Span);
        writer.WriteString("size");
        writer.WriteInt64(size);
        if (added > 0)
        {
            writer.WriteRaw(transaction.Info.Extension.Span[(int)extension.BytesConsumed..]);
        }
    }

    private static long SizeOf(ObjectTables tables, CommittedTransaction transaction) =>
        transaction.Oids.Sum(oid => tables.TryGet(oid, transaction.Tid, out var revision)
            ? (long)revision.Data.GetValueOrDefault().Length : 0);

    private static List<KeyValuePair<string, byte[]>> ReadFilter(ref MessagePackReader reader)
    {
        var filter = new List<KeyValuePair<string, byte[]>>();
        for (var left = reader.ReadMapHeader(); left > 0; left--)
        {
            filter.Add(new(reader.ReadString() ?? "", reader.ReadRaw()));
        }
        return filter;
    }

    /// <summary>Whether the description of a transaction contains a pair.</summary>
    private static bool Matches(TransactionInfo info, KeyValuePair<string, byte[]> pair)
    {
        var value = new MessagePackReader(pair.Value);
        switch (pair.Key)
        {
            case "user_name":
                return value.ReadData().Span.SequenceEqual(info.User.Span);
            case "description":
                return value.ReadData().Span.SequenceEqual(info.Description.Span);
            default:
                var extension = new MessagePackReader(info.Extension);
                for (var left = info.Extension.IsEmpty ? 0 : extension.ReadMapHeader(); left > 0; left--)
                {
                    var isKey = extension.NextMessagePackType == MessagePackType.String
                        ? extension.ReadString() == pair.Key
                        : Encoding.UTF8.GetString(extension.ReadData().Span) == pair.Key;
                    var found = extension.ReadRaw();
                    if (isKey)
                    {
                        return found.AsSpan().SequenceEqual(pair.Value);
                    }
                }
                return false;
        }
    }
}

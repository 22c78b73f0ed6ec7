using MessagePack;
using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Hosting.Cluster;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>Calls that read objects, and those that only concern the connection.</summary>
internal sealed class ReadCalls(ZeoConnection connection)
{
    private const uint NewOidsMax = 100;

    /// <summary>Longer records need a query. Otherwise many threads copy them before any budget counts them.</summary>
    private const int DirectLoadBytesMax = 4 * 1024 * 1024;

    /// <summary>Stands for "the newest revision", which must be the newest in the whole cluster.</summary>
    private const ulong NewestTid = long.MaxValue;

    /// <summary>If more objects were written since, the client should drop its whole cache.</summary>
    private const int InvalidationsMax = 50_000;

    private static readonly string[] Interfaces =
    [
        "IStorage", "IStorageRestoreable", "IStorageIteration", "IStorageUndoable", "IStorageCurrentRecordIteration",
        "IBlobStorage", "IBlobStorageRestoreable", "IExternalGC",
    ];

    public ZeoCall[] All =>
    [
        new("get_info", GetInfo),
        new("lastTransaction", LastTransaction),
        new("loadBefore", LoadBefore),
        new("loadSerial", LoadSerial),
        new("getTid", GetTid),
        new("getInvalidations", GetInvalidations),
        new("record_iternext", NextRecord),
        new("new_oids", NewOids),
        new("ping", Ping),
        new("server_status", Status),
        ZeoCall.OneWay("set_client_label", static _ => { }),
    ];

    private void GetInfo(ZeoRequest request) => connection.ShortQuery(request, linearizable: false, database =>
        ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
        {
            writer.WriteMapHeader(7);
            writer.WriteString("length");
            writer.WriteInt64(database.Progress.Objects);
            writer.WriteString("size");
            writer.WriteInt64(database.Progress.Bytes);
            writer.WriteString("name");
            writer.WriteString(connection.Database!.Name);
            writer.WriteString("supportsUndo");
            writer.WriteBoolean(true);
            writer.WriteString("supports_record_iternext");
            writer.WriteBoolean(true);
            writer.WriteString(ClusterMark.FieldName);
            writer.WriteString(connection.Cluster);
            writer.WriteString("interfaces");
            writer.WriteArrayHeader(Interfaces.Length);
            foreach (var name in Interfaces)
            {
                writer.WriteArrayHeader(2);
                writer.WriteString("ZODB.interfaces");
                writer.WriteString(name);
            }
        }));

    private void LastTransaction(ZeoRequest request) => connection.ShortQuery(
        request, linearizable: true, database => ZeoMessage.Tid(request.Id, database.Progress.LastTid));

    private void LoadBefore(ZeoRequest request)
    {
        var reader = request.Read();
        var (oid, before) = (reader.ReadId(), reader.ReadId());
        connection.Database!.Hub.Counters.Add(Counted.Loads);
        if (before == NewestTid || !connection.TryAnswerNow(tables => LoadNewest(request, tables, oid, before)))
        {
            connection.Query(request, linearizable: before == NewestTid, database =>
                database.Tables.IsForgotten(oid) ? ZeoErrors.Missing(request.Id, oid)
                : database.Tables.TryGetBefore(oid, before, out var revision, out var end)
                    ? Loaded(request, database.Tables, oid, revision, end)
                : ZeoMessage.Nil(request.Id),
                recordBytes: tables => tables.TryGetBefore(oid, before, out var found, out _) ? BytesOf(found) : 0);
        }
    }

    /// <summary>Answers the usual load while commands change the tables. Null for all other cases.</summary>
    private byte[]? LoadNewest(in ZeoRequest request, ObjectTables tables, ulong oid, ulong before) =>
        tables.NewestOf(oid, out _) is var tid && tid < before && tid <= connection.Database!.Hub.ReportedTid
        && tables.TryGet(oid, tid, out var revision) && revision.Data is not { Length: > DirectLoadBytesMax }
            ? Loaded(request, tables, oid, revision, 0)
            : null;

    private static byte[] Loaded(in ZeoRequest request, ObjectTables tables, ulong oid, Revision revision, ulong end) =>
        revision.Data is not { } data || tables.IsRemoved(oid) ? ZeoErrors.Missing(request.Id, oid)
        : ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(3);
            writer.WriteBinary(data.Span);
            ZeoMessage.WriteId(ref writer, revision.Tid);
            ZeoMessage.WriteIdOrNil(ref writer, end);
        });

    private void LoadSerial(ZeoRequest request)
    {
        var reader = request.Read();
        var (oid, tid) = (reader.ReadId(), reader.ReadId());
        connection.Query(request, linearizable: false, database =>
            !database.Tables.IsForgotten(oid)
            && database.Tables.TryGet(oid, tid, out var revision) && revision.Data is { } data
                ? ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) => writer.WriteBinary(data.Span))
                : ZeoErrors.Missing(request.Id, oid),
            recordBytes: tables => tables.TryGet(oid, tid, out var found) ? BytesOf(found) : 0);
    }

    private static int BytesOf(Revision revision) => revision.Data?.Length ?? 0;

    private void GetTid(ZeoRequest request)
    {
        var reader = request.Read();
        var oid = reader.ReadId();
        connection.ShortQuery(request, linearizable: true, database =>
            database.Tables.NewestOf(oid, out var hasData) is var tid && hasData
                ? ZeoMessage.Tid(request.Id, tid)
                : ZeoErrors.Missing(request.Id, oid));
    }

    /// <summary>Lists the objects that were written since the client's cache was filled.</summary>
    private void GetInvalidations(ZeoRequest request)
    {
        var reader = request.Read();
        var tid = reader.ReadId();
        connection.Query(request, linearizable: false, isScan: true, answer: database =>
            database.Tables.WrittenSince(tid, InvalidationsMax) is { } oids
                ? ZeoMessage.Answer(request.Id, ZeoMessage.Invalidations(database.Progress.LastTid, oids))
                : ZeoMessage.Nil(request.Id));
    }

    private void NextRecord(ZeoRequest request)
    {
        var reader = request.Read();
        var from = request.Count > 0 ? reader.ReadId() : 0;
        connection.Query(request, linearizable: false, database =>
        {
            if (database.Tables.HasObjectsNear(from, objects: 2, QueryQueue.SkippedMax))
            {
                return RecordFrom(request, database.Tables, from);
            }
            connection.Searches.Submit(request, (tables, _) => RecordFrom(request, tables, from));
            return null;
        });
    }

    private static byte[] RecordFrom(in ZeoRequest request, ObjectTables tables, ulong from) =>
        tables.TryGetObjectFrom(from, out var oid, out var revision)
            ? ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
            {
                writer.WriteArrayHeader(4);
                ZeoMessage.WriteId(ref writer, oid);
                ZeoMessage.WriteId(ref writer, revision.Tid);
                writer.WriteBinary(revision.Data!.Value.Span);
                ZeoMessage.WriteIdOrNil(ref writer, tables.TryGetObjectFrom(oid + 1, out var next, out _) ? next : 0);
            })
            : ZeoErrors.Missing(request.Id, from);

    private void NewOids(ZeoRequest request)
    {
        var reader = request.Read();
        var count = request.Count > 0 && !reader.TryReadNil() ? Math.Clamp(reader.ReadUInt32(), 1, NewOidsMax) : NewOidsMax;
        if (connection.IsReadOnly)
        {
            connection.Answer(ZeoErrors.ReadOnly(request.Id));
            return;
        }
        connection.Submit(ObjectCommands.ReserveOids(count), outcome =>
        {
            ulong[] oids = [.. Enumerable.Range(0, (int)count).Select(i => ((NewOids)outcome).First + (ulong)i)];
            connection.Answer(ZeoMessage.Answer(request.Id, (ref writer) => ZeoMessage.WriteIds(ref writer, oids)));
        });
    }

    private void Status(ZeoRequest request) => connection.ShortQuery(request, linearizable: false, _ =>
        ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
        {
            var status = connection.Database!.Hub.Describe();
            writer.WriteMapHeader(status.Count);
            foreach (var (name, value) in status)
            {
                writer.WriteString(name);
                switch (value)
                {
                    case long number:
                        writer.WriteInt64(number);
                        break;
                    case bool truth:
                        writer.WriteBoolean(truth);
                        break;
                    default:
                        writer.WriteString((string?)value);
                        break;
                }
            }
        }));

    private void Ping(ZeoRequest request) =>
        connection.ShortQuery(request, linearizable: true, _ => ZeoMessage.Nil(request.Id));
}

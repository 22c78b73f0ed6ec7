using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Contracts;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Hosting.Usage.Space;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Databases;

/// <summary>Shows the object databases of a node in the console.</summary>
internal sealed class DatabaseView : ICountedView
{
    private const int ShownBytesMax = 2 << 20;

    public static DatabaseView Instance { get; } = new();

    public string Page => "objects";

    public ISpaceSource Space { get; } = new DatabaseSpace();

    public bool Shows(IStateMachine state) => state is ObjectDatabase;

    public long? BytesOf(IStateMachine state) => ((ObjectDatabase)state).Progress.Bytes;

    public Task<StorePage> ReadAsync(HostedNode node, IQueryCollection query) => query.ContainsKey("group")
        ? ReadObjectAsync(node, query["group"].ToString(), query["oid"].ToString())
        : ListAsync(node);

    private static Revision? NewestOf(ObjectTables tables, ulong oid) =>
        !tables.IsForgotten(oid) && tables.TryGet(oid, tables.NewestOf(oid, out _), out var revision)
            ? revision
            : null;

    private async Task<StorePage> ReadObjectAsync(HostedNode node, string name, string number)
    {
        if (!ulong.TryParse(number, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var oid))
        {
            return new StorePage.Error(StatusCodes.Status400BadRequest, "The oid must be a hexadecimal number.");
        }
        if (!node.Groups.TryGetValue(name, out var group) || !Shows(group.State.Machine))
        {
            return new StorePage.Error(StatusCodes.Status404NotFound, $"There is no object database {name}.");
        }
        var (revision, failure) = await group
            .QueryAsync(linearizable: false, state => NewestOf(((ObjectDatabase)state).Tables, oid))
            .ConfigureAwait(false);
        if (failure is not null)
        {
            return new StorePage.Error(StatusCodes.Status503ServiceUnavailable, $"{name} cannot be read: {failure}.");
        }
        if (revision is not { Data: { } data, Tid: var tid })
        {
            return new StorePage.Error(StatusCodes.Status404NotFound, $"{name} has no object 0x{number}.");
        }
        var record = CompressedRecord.Open(data);
        var shown = new ShownObject(
            record[..Math.Min(record.Length, ShownBytesMax)], record.Length,
            tid.ToString("x", CultureInfo.InvariantCulture), TransactionTime.TimeOf(tid));
        return new StorePage.Content(JsonSerializer.Serialize(shown, ObjectPageJson.Default.ShownObject));
    }

    private async Task<StorePage> ListAsync(HostedNode node)
    {
        List<DatabaseRow> rows = [];
        foreach (var (name, group) in node.Groups.Where(each => Shows(each.Value.State.Machine))
            .OrderBy(static each => each.Value.State.Group))
        {
            var (size, failure) = await group
                .QueryAsync(linearizable: false, static state => ((ObjectDatabase)state).Progress)
                .ConfigureAwait(false);
            rows.Add(failure is null
                ? new DatabaseRow(
                    name, size.Objects, size.Bytes, size.LastTid.ToString("x", CultureInfo.InvariantCulture), null)
                : new DatabaseRow(name, null, null, null, failure.ToString()));
        }
        return new StorePage.Content(JsonSerializer.Serialize(new ObjectPage(rows), ObjectPageJson.Default.ObjectPage));
    }
}

/// <summary>The size of an object database on this node, or the reason why it is unknown.</summary>
internal sealed record DatabaseRow(string Group, long? Objects, long? Bytes, string? LastTransaction, string? Failure);

internal sealed record ObjectPage(IReadOnlyList<DatabaseRow> Databases);

/// <summary>The newest record of an object, or its beginning, and the transaction that has written it.</summary>
internal sealed record ShownObject(ReadOnlyMemory<byte> Start, int Bytes, string Transaction, DateTime? Time);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ObjectPage))]
[JsonSerializable(typeof(ShownObject))]
internal sealed partial class ObjectPageJson : JsonSerializerContext;

using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Contracts;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Hosting.Usage.Space;
using Synod.Objects;

namespace Synod.Api.Zeo.Databases;

/// <summary>Shows the object databases of a node in the console.</summary>
internal sealed class DatabaseView : IStoreView
{
    public static DatabaseView Instance { get; } = new();

    public string Page => "objects";

    public ISpaceSource Space { get; } = new DatabaseSpace();

    public bool Shows(IStateMachine state) => state is ObjectDatabase;

    public long? BytesOf(IStateMachine state) => ((ObjectDatabase)state).Progress.Bytes;

    public async Task<StorePage> ReadAsync(HostedNode node, IQueryCollection query)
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

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ObjectPage))]
internal sealed partial class ObjectPageJson : JsonSerializerContext;

using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Status;
using Synod.Engine;
using Synod.Hosting.Serving;
using Synod.Objects;

namespace Synod.Api.Console.Data;

/// <summary>The size of an object database on this node, or the reason why it is unknown.</summary>
internal sealed record DatabaseRow(string Group, long? Objects, long? Bytes, string? LastTransaction, string? Failure);

/// <summary>All object databases of a node.</summary>
internal sealed record ObjectPage(IReadOnlyList<DatabaseRow> Databases)
{
    public static async Task ServeAsync(HttpContext http, IReadOnlyDictionary<string, StateMachineNode> groups)
    {
        List<DatabaseRow> rows = [];
        foreach (var (name, node) in groups.Where(static group => group.Value.State.Machine is ObjectDatabase)
            .OrderBy(static group => group.Value.State.Group))
        {
            var (size, failure) = await node
                .QueryAsync(linearizable: false, static state => ((ObjectDatabase)state).Progress)
                .ConfigureAwait(false);
            rows.Add(failure is null
                ? new DatabaseRow(name, size.Objects, size.Bytes, NodeReport.Hex(size.LastTid), null)
                : new DatabaseRow(name, null, null, null, failure.ToString()));
        }
        await Answers.Json(http, new ObjectPage(rows)).ConfigureAwait(false);
    }
}

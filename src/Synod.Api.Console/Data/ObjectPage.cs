using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Status;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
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
            var query = new SizeQuery(name);
            node.Submit(query);
            rows.Add(await query.Ended.Task.ConfigureAwait(false));
        }
        await Answers.Json(http, new ObjectPage(rows)).ConfigureAwait(false);
    }

    private sealed class SizeQuery(string group) : QueryRequest(false)
    {
        public TaskCompletionSource<DatabaseRow> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Run(IStateMachine state)
        {
            var size = ((ObjectDatabase)state).Progress;
            Ended.SetResult(new DatabaseRow(group, size.Objects, size.Bytes, NodeReport.Hex(size.LastTid), null));
        }

        public override void Fail(Failure failure) =>
            Ended.SetResult(new DatabaseRow(group, null, null, null, failure.ToString()));
    }
}

using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Node;
using Synod.Node.Checkup;
using Synod.Node.Strength;

namespace Synod.Hosting.Http;

/// <summary><c>/state</c>: the state of the node and of each store, as JSON.</summary>
internal sealed class StatePage(NodeHealth health, NodeCheckup checkup, PageBuilder builder) : PlainPage
{
    /// <inheritdoc/>
    public override bool IsForMonitoring => true;

    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        Func<Task> prepare = http.Request.Query.ContainsKey("quick") ? health.RefreshAsync : health.ProveAsync;
        if (await builder.BuildOrRefuseAsync(http, prepare, Build).ConfigureAwait(false) is { } page)
        {
            await Write(http, StatusCodes.Status200OK, Json, page).ConfigureAwait(false);
        }
    }

    private byte[] Build()
    {
        var state = health.State;
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteString("state", state.PhaseText);
            json.WriteString("problem", state.Problem ?? "");
            json.WriteNumber("failuresTolerated", state.FailuresTolerated);
            json.WriteBoolean("canFoundAgain", health.CanFoundAgain);
            json.WriteBoolean("drained", health.IsDrained);
            json.WriteNumber("leaderPriority", health.LeaderPriority);
            json.WriteStartArray("stores");
            foreach (var store in state.Stores)
            {
                json.WriteStartObject();
                json.WriteString("name", store.Store.Text);
                json.WriteString("condition", store.Condition.ToString().ToLowerInvariant());
                json.WriteString("problem", store.Problem);
                json.WriteBoolean("leads", health.Leads(store.Store));
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteStartArray("weaknesses");
            foreach (var weakness in health.Weaknesses)
            {
                Write(json, weakness);
            }
            json.WriteEndArray();
            json.WritePropertyName("warnings");
            JsonSerializer.Serialize(json, [.. checkup.Warnings], StateJson.Default.IReadOnlyListFinding);
            json.WritePropertyName("backup");
            JsonSerializer.Serialize(json, checkup.Backup, StateJson.Default.BackupAge);
            if (health.Content is { } content)
            {
                json.WritePropertyName("content");
                JsonSerializer.Serialize(json, content, StateJson.Default.ContentReport);
            }
            json.WriteStartArray("connected");
            foreach (var member in health.ConnectedMembers)
            {
                json.WriteStringValue(member.ToString("x", CultureInfo.InvariantCulture));
            }
            json.WriteEndArray();
            json.WriteEndObject();
        }
        return text.WrittenSpan.ToArray();
    }

    private static void Write(Utf8JsonWriter json, Weakness weakness)
    {
        json.WriteStartObject();
        json.WriteStartArray("stores");
        foreach (var store in weakness.Stores)
        {
            json.WriteStringValue(store);
        }
        json.WriteEndArray();
        json.WriteString("member", weakness.Member);
        json.WriteString("cause", weakness.Cause);
        json.WriteString("problem", weakness.Problem);
        json.WriteString("remedy", weakness.Remedy);
        json.WriteString("text", weakness.Text);
        json.WriteEndObject();
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ContentReport))]
[JsonSerializable(typeof(BackupAge))]
[JsonSerializable(typeof(CheckView))]
internal sealed partial class StateJson : JsonSerializerContext;

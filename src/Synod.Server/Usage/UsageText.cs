using System.Globalization;
using System.Text.Json;
using Synod.Hosting.Load;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;
using Synod.Server.Actions;
using Synod.Server.Setup;
using static Synod.Server.Actions.Columns;

namespace Synod.Server.Usage;

/// <summary>The output of <c>synod usage</c>. A report is null if the command has not asked for it.</summary>
internal static class UsageText
{
    public static string Json(SpaceReport? space, LoadReport? load) => JsonText.Write(json =>
    {
        if (space is not null)
        {
            json.WritePropertyName("space");
            JsonSerializer.Serialize(json, space, UsageJson.Default.SpaceReport);
        }
        if (load is not null)
        {
            json.WritePropertyName("load");
            JsonSerializer.Serialize(json, load, UsageJson.Default.LoadReport);
        }
    });

    public static IEnumerable<string> Lines(SpaceReport? space, LoadReport? load) => (space, load) switch
    {
        (null, _) => LinesOf(load!),
        (_, null) => LinesOf(space),
        _ => [.. LinesOf(space), "", .. LinesOf(load)],
    };

    private static IEnumerable<string> LinesOf(SpaceReport report)
    {
        var stores = report.Stores.Where(static store => store.Parts.Count > 0).ToList();
        if (stores.Count == 0)
        {
            return [report.IsOwnPart ? "No data was found that this user may read." : "No data was found."];
        }
        return
        [
            .. report.IsOwnPart ? ["The data that this user may read:"] : Array.Empty<string>(),
            .. Align([["STORE", "SIZE", "HISTORY", "COUNT", "PART"], .. stores.SelectMany(RowsOf)]),
            .. stores.Select(HintOf).OfType<string>().Take(1),
        ];
    }

    private static IEnumerable<string[]> RowsOf(StoreSpace store)
    {
        yield return Row(store.Store, store.Bytes, store.HistoryBytes, store.Count, "(all)");
        foreach (var part in store.Parts)
        {
            yield return Row("", part.Bytes, part.HistoryBytes, part.Count, part.Name);
        }
        if (store.Rest is { Bytes: > 0 } or { Count: > 0 })
        {
            var rest = store.Rest;
            yield return Row("", rest.Bytes, rest.HistoryBytes, rest.Count, $"({Number(rest.Parts)} more)");
        }

        static string[] Row(string store, long bytes, long history, long count, string name) =>
            [store, SizeText(bytes), history == 0 ? "-" : SizeText(history), Number(count), name];
    }

    private static string? HintOf(StoreSpace store)
    {
        var option = store.Store switch
        {
            SpaceStores.Buckets => "--bucket",
            SpaceStores.ZooKeeper => "--zookeeper",
            SpaceStores.Rows => "--rows",
            _ => "--prefix",
        };
        return store.Parts.FirstOrDefault(static part => part.Opens) is { } largest
            ? $"For the next level, run: synod usage {option}={ShellWord.Of(largest.Name)}"
            : null;
    }

    private static IEnumerable<string> LinesOf(LoadReport report)
    {
        var scope = $"{(report.IsOwnPart ? "of this user " : "")}in the last {report.Seconds} seconds, at "
            + string.Join(", ", report.Members);
        if (report.Rows.Count == 0)
        {
            return [$"No requests {scope}."];
        }
        var rows = report.Rows.Select(static row => new[]
        {
            row.User switch { null => "(others)", "" => "(no login)", var name => name },
            row.Protocol, Number(row.Requests), SizeText(row.ReceivedBytes), SizeText(row.SentBytes),
        });
        return [$"Requests {scope}:", .. Align([["USER", "PROTOCOL", "REQUESTS", "RECEIVED", "SENT"], .. rows])];
    }

    private static string Number(long count) => count.ToString(CultureInfo.InvariantCulture);
}

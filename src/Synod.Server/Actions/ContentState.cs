using System.Globalization;
using System.Text.Json;

namespace Synod.Server.Actions;

/// <summary>The field <c>content</c> of the page <c>/state</c>: the members' shares of the S3 content.</summary>
/// <param name="Json">The field.</param>
internal sealed record ContentState(JsonElement Json)
{
    private const int Copies = 3;

    private IEnumerable<JsonElement> Shares => Json.GetProperty("shares").EnumerateArray();

    /// <summary>Whether the cluster places chunks. Otherwise a member only wants that.</summary>
    public bool IsPlaced => Json.GetProperty("failuresTolerated").ValueKind == JsonValueKind.Number;

    /// <summary>Returns null unless the cluster places chunks, or a member wants that.</summary>
    public static ContentState? Read(JsonElement page) =>
        page.TryGetProperty("content", out var content) ? new(content.Clone()) : null;

    /// <summary>What the drain of a removed member waits for; null if the cluster no longer has that member.</summary>
    public string? DrainOf(string member)
    {
        if (Find(member) is not { } leaving)
        {
            return null;
        }
        var own = Text(leaving, "state") switch
        {
            "draining" or "drained" => Text(leaving, "text"),
            "silent" => "silent, so the others copy from each other",
            _ => "the drain begins", // This report is older than the removal, and can say "complete".
        };
        var toFetch = Shares.Sum(static share => Number(share, "toFetch") - Number(share, "fetched"));
        var obstacles = HoldersBeside(member).Where(static share => Text(share, "state") is "silent" or "lacking")
            .Select(static share => $"; waiting for {Text(share, "member")}, which "
                + (Text(share, "state") == "silent" ? "does not answer" : Text(share, "text")));
        return $"{member}: {own}{(toFetch > 0 ? $"; the others fetch {toFetch} more" : "")}{string.Concat(obstacles)}";
    }

    /// <summary>
    /// Whether the others cannot take the chunks of a running member. Below four, they have them all.
    /// </summary>
    public bool LacksRoomFor(string member)
    {
        var others = HoldersBeside(member).ToList();
        if (!Json.GetProperty("copies").ValueEquals("3") || others.Count < Copies || Find(member) is not { } leaving)
        {
            return false;
        }
        // No member has two copies of a chunk, so its space beyond the size of all content is of no use.
        var content = others.Exists(static share => Text(share, "state") == "silent")
            ? long.MaxValue
            : (Shares.Sum(Used) + Copies - 1) / Copies;
        return Used(leaving) > others.Sum(share => Math.Clamp(content - Used(share), 0, Number(share, "freeBytes")));

        static long Used(JsonElement share) => Number(share, "usedBytes");
    }

    /// <summary>The lines for <c>synod status</c>.</summary>
    public IEnumerable<string> Describe()
    {
        var problem = Text(Json, "problem") is [_, ..] text ? [$"S3 content: {text}."] : Array.Empty<string>();
        if (!IsPlaced)
        {
            return problem;
        }
        string[][] rows =
        [
            ["MEMBER", "ZONE", "SHARE", "USED", "FREE", "S3 CONTENT"],
            .. Shares.Select(static share => new[]
            {
                Text(share, "member"), Text(share, "zone") is [_, ..] zone ? zone : "-",
                share.GetProperty("share").GetDouble().ToString("0 %", CultureInfo.InvariantCulture),
                Size(share, "usedBytes"), Size(share, "freeBytes"), Text(share, "text"),
            }),
        ];
        var failures = Json.GetProperty("failuresTolerated").GetInt32();
        var copies = Json.GetProperty("copies").ValueEquals("3") ? "up to three members" : "all voters";
        return
        [
            "", .. Columns.Align(rows), .. problem,
            $"S3 content lies on {copies}, and can lose {failures} {(failures == 1 ? "disk" : "disks")} now.",
        ];
    }

    private static string Text(JsonElement item, string name) => item.GetProperty(name).GetString() ?? "";

    private static long Number(JsonElement item, string name) =>
        item.GetProperty(name) is { ValueKind: JsonValueKind.Number } value ? (long)Math.Ceiling(value.GetDouble()) : 0;

    private static string Size(JsonElement item, string name) =>
        item.GetProperty(name).ValueKind == JsonValueKind.Number ? Columns.SizeText(Number(item, name)) : "-";

    private IEnumerable<JsonElement> HoldersBeside(string member) =>
        Shares.Where(share => Text(share, "member") != member && Number(share, "share") > 0);

    private JsonElement? Find(string member) =>
        Shares.Where(share => Text(share, "member") == member).Cast<JsonElement?>().FirstOrDefault();
}

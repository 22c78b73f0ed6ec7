namespace Synod.Repository.Tests.Reference;

/// <summary>The commands of the Redis API, from the table that dispatches them.</summary>
internal static class RedisTable
{
    public static string Commands() => Markdown.Table(
        ["after `MULTI`", "in a script", "commands"],
        from command in (IEnumerable<object>)Product.Read("CommandTable.All")!
        group $"`{Read(command, "Name")}`".ToUpperInvariant()
            by (InMulti: InMulti(command), InScript: Read(command, "Function") is null ? "no" : "yes") into kind
        orderby kind.Count() descending
        select new[] { kind.Key.InMulti, kind.Key.InScript, string.Join(", ", kind.Order(StringComparer.Ordinal)) });

    private static string InMulti(object command) => Read(command, "InMulti")!.ToString() switch
    {
        "Queued" => "queued",
        "Refused" => "refused",
        "RunsAtOnce" => "runs at once",
        var other => throw new InvalidOperationException($"InMulti.{other} needs a text here."),
    };

    private static object? Read(object command, string property) =>
        command.GetType().GetProperty(property)!.GetValue(command);
}

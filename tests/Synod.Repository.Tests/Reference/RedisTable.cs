using static System.FormattableString;

namespace Synod.Repository.Tests.Reference;

/// <summary>The commands of the Redis API, from the table that dispatches them.</summary>
internal static class RedisTable
{
    public static string Commands() => Markdown.Table(
        ["command", "arguments", "after `MULTI`", "in a script"],
        ((IEnumerable<object>)Product.Read("CommandTable.All")!).Select(Row)
            .OrderBy(row => row[0].Trim('`'), StringComparer.Ordinal));

    private static string[] Row(object command)
    {
        // As in Redis, the arity counts the name, and a negative one is a minimum.
        var arity = (int)Read("Arity")!;
        return
        [
            $"`{Read("Name")}`".ToUpperInvariant(),
            arity < 0 ? Invariant($"{-arity - 1} or more") : Invariant($"{arity - 1}"),
            Read("InMulti")!.ToString() switch
            {
                "Queued" => "queued",
                "Refused" => "refused",
                "RunsAtOnce" => "runs at once",
                var other => throw new InvalidOperationException($"InMulti.{other} needs a text here."),
            },
            Read("Function") is null ? "no" : "yes",
        ];

        object? Read(string property) => command.GetType().GetProperty(property)!.GetValue(command);
    }
}

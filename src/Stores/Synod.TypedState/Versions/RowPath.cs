using System.Text.Json.Nodes;

namespace Synod.TypedState.Versions;

/// <summary>
/// A path such as <c>$.Lines[].Payment(card).Number</c> has steps to a property, to all items or values of a
/// collection, and to a subtype. A pattern without the subtype covers all of them. Users write paths without the root.
/// </summary>
internal static class RowPath
{
    public const string Root = "$";
    public const string Items = "[]";
    public const string Separators = ".[(";

    public static string Of(string shown) => shown switch
    {
        ['$', '.' or '[' or '(', ..] => shown,
        ['[' or '(', ..] => Root + shown,
        _ => $"{Root}.{shown}",
    };

    public static string Shown(string path) => path == Root ? "the value" : path[1..].TrimStart('.');

    public static List<string> StepsOf(string path)
    {
        List<string> steps = [];
        for (var start = Root.Length; start < path.Length; start += steps[^1].Length)
        {
            steps.Add(StepAt(path, start).ToString());
        }
        return steps;
    }

    /// <summary>Empty for the root.</summary>
    public static string ParentOf(string path) => path[..StartOfLastStep(path)];

    /// <summary>Null if the last step leads to no property.</summary>
    public static string? NameOf(string path) => path[StartOfLastStep(path)..] is ['.', .. var name] ? name : null;

    /// <summary>The beginning of a path that a pattern names; null if the path is not within the pattern.</summary>
    public static string? Match(string path, string pattern)
    {
        var matched = Root.Length;
        var wanted = Root.Length;
        while (wanted < pattern.Length && matched < path.Length)
        {
            var step = StepAt(path, matched);
            if (step.SequenceEqual(StepAt(pattern, wanted)))
            {
                wanted += step.Length;
            }
            else if (step[0] != '(')
            {
                return null;
            }
            matched += step.Length;
        }
        return wanted < pattern.Length ? null : path[..Math.Min(matched, path.Length)];
    }

    /// <summary>The parts of a value at a pattern. The discriminator is the first property of its object.</summary>
    public static List<JsonNode> Find(JsonNode value, string pattern) => pattern == Root
        ? [value]
        : StepsOf(pattern).Aggregate<string, List<JsonNode>>(
            [value], static (nodes, step) => [.. nodes.SelectMany(node => Follow(node, step)).OfType<JsonNode>()]);

    private static ReadOnlySpan<char> StepAt(string path, int start)
    {
        var rest = path.AsSpan(start);
        var length = 1 + (rest[0] == '(' ? rest.IndexOf(')') : rest[1..].IndexOfAny(Separators));
        return length == 0 ? rest : rest[..length];
    }

    private static int StartOfLastStep(string path)
    {
        var last = 0;
        for (var start = Root.Length; start < path.Length; start += StepAt(path, start).Length)
        {
            last = start;
        }
        return last;
    }

    private static IEnumerable<JsonNode?> Follow(JsonNode node, string step) => (node, step) switch
    {
        (JsonArray items, Items) => items,
        (JsonObject entries, Items) => entries.Select(static entry => entry.Value),
        (JsonObject members, ['.', .. var name]) => [members[name]],
        (JsonObject { Count: > 0 } members, _) when $"({members.GetAt(0).Value})" == step => [members],
        _ => [],
    };
}

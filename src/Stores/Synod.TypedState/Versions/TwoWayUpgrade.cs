using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;

namespace Synod.TypedState.Versions;

/// <summary>An upgrade is a delegate in the public API, so its target carries the rest.</summary>
internal abstract class TwoWayUpgrade
{
    public abstract UpgradeShape Shape { get; }

    /// <summary>See <see cref="RowUpgrade.Lossy"/>.</summary>
    public bool IsLossy { get; private set; }

    public TwoWayUpgrade AsLossy()
    {
        var copy = (TwoWayUpgrade)MemberwiseClone();
        copy.IsLossy = true;
        return copy;
    }

    public abstract JsonNode Upgrade(JsonNode row);

    public abstract JsonNode Downgrade(JsonNode row);

    /// <summary>Changes each object that can have the property of the upgrade, whose name it passes.</summary>
    protected JsonNode ChangeOwners(JsonNode row, Action<JsonObject, string> change)
    {
        var name = RowPath.NameOf(Shape.Pattern)!;
        foreach (var owner in RowPath.Find(row, RowPath.ParentOf(Shape.Pattern)).OfType<JsonObject>())
        {
            change(owner, name);
        }
        return row;
    }
}

internal sealed class RowConversion(Func<JsonNode, JsonNode> upgrade, Func<JsonNode, JsonNode> downgrade)
    : TwoWayUpgrade
{
    public override UpgradeShape Shape { get; } = new(IsTwoWay: true);

    public override JsonNode Upgrade(JsonNode row) => upgrade(row);

    public override JsonNode Downgrade(JsonNode row) => downgrade(row);
}

internal sealed class PropertyConversion(
    string path, Func<JsonNode?, JsonNode?> upgrade, Func<JsonNode?, JsonNode?> downgrade) : TwoWayUpgrade
{
    public override UpgradeShape Shape { get; } = new(IsTwoWay: true, Converted: path);

    public override JsonNode Upgrade(JsonNode row) => Convert(row, upgrade);

    public override JsonNode Downgrade(JsonNode row) => Convert(row, downgrade);

    /// <summary>A node can have only one parent, so the function gets a copy, and may return a part of it.</summary>
    private JsonNode Convert(JsonNode row, Func<JsonNode?, JsonNode?> function)
    {
        var name = RowPath.NameOf(Shape.Pattern);
        foreach (var owner in RowPath.Find(row, RowPath.ParentOf(Shape.Pattern)))
        {
            foreach (var index in IndexesIn(owner, name))
            {
                owner[index] = function(RowText.Reparsed(owner[index]))?.DeepClone();
            }
        }
        return row;
    }

    /// <summary>The place of a property, or without a name those of all items.</summary>
    private static IEnumerable<int> IndexesIn(JsonNode owner, string? name) => (owner, name) switch
    {
        (JsonArray items, null) => Enumerable.Range(0, items.Count),
        (JsonObject entries, null) => Enumerable.Range(0, entries.Count),
        (JsonObject members, _) when members.IndexOf(name) is >= 0 and var index => [index],
        _ => [],
    };
}

internal sealed class PropertyRename(string from, string to) : TwoWayUpgrade
{
    public override UpgradeShape Shape { get; } = new(
        IsTwoWay: true, from, to.Contains('.', StringComparison.Ordinal) ? to : PrefixOf(from) + to);

    private string NewName => to[PrefixOf(to).Length..];

    public override JsonNode Upgrade(JsonNode row) => PrefixOf(from).Length == 0
        ? Move(row, from, to)
        : ChangeOwners(row, (owner, name) => Move(owner, name, NewName));

    public override JsonNode Downgrade(JsonNode row) => PrefixOf(from).Length == 0
        ? Move(row, to, from)
        : ChangeOwners(row, (owner, name) => Move(owner, NewName, name));

    private static string PrefixOf(string path) => path[..(path.LastIndexOf('.') + 1)];

    private static JsonObject Move(JsonNode row, string from, string to)
    {
        if (row is not JsonObject members || members.ContainsKey(to))
        {
            throw new StateFormatException(
                $"{from} cannot be renamed to {to} in a value that is no object, or already has {to}. "
                + "The old name is the first argument of Rename.");
        }
        if (members.IndexOf(from) is >= 0 and var at)
        {
            var value = members[at];
            members.RemoveAt(at);
            members.Insert(at, to, value);
        }
        return members;
    }
}

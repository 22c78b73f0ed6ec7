using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// Upgrades for a rolling deployment. An instance with such an upgrade reads both formats, and writes the old one until
/// all members of the cluster have the upgrade.
/// </summary>
public static class RowUpgrade
{
    /// <summary>An upgrade with the way back.</summary>
    /// <param name="upgrade">Converts a stored value to the new format.</param>
    /// <param name="downgrade">
    /// Converts it to the old format. A command fails if the upgrade does not give the same value again.
    /// </param>
    public static Func<JsonNode, JsonNode> TwoWay(Func<JsonNode, JsonNode> upgrade, Func<JsonNode, JsonNode> downgrade)
    {
        ArgumentNullException.ThrowIfNull(upgrade);
        ArgumentNullException.ThrowIfNull(downgrade);
        return new Reversible(upgrade, downgrade, new(IsTwoWay: true)).Upgrade;
    }

    /// <summary>Renames a property of the row itself. Its indexes cover the rows of both formats.</summary>
    /// <param name="from">The old name in the JSON.</param>
    /// <param name="to">The new name in the JSON.</param>
    public static Func<JsonNode, JsonNode> Rename(string from, string to)
    {
        ArgumentException.ThrowIfNullOrEmpty(from);
        ArgumentException.ThrowIfNullOrEmpty(to);
        return new Reversible(row => Move(row, from, to), row => Move(row, to, from), new(true, from, to)).Upgrade;
    }

    /// <summary>The method that renames a property of the object with this path.</summary>
    internal static string RenamerIn(string path) => $"RowUpgrade.{(path == "$" ? nameof(Rename) : nameof(TwoWay))}";

    /// <summary>Null for a plain function.</summary>
    internal static Func<JsonNode, JsonNode>? DowngradeOf(Func<JsonNode, JsonNode> upgrade) =>
        (upgrade.Target as Reversible)?.Downgrade;

    internal static UpgradeShape ShapeOf(Func<JsonNode, JsonNode> upgrade) =>
        (upgrade.Target as Reversible)?.Shape ?? new(IsTwoWay: false);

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

    /// <summary>An upgrade is a delegate in the released API, so its target carries the rest.</summary>
    private sealed record Reversible(
        Func<JsonNode, JsonNode> Forward, Func<JsonNode, JsonNode> Downgrade, UpgradeShape Shape)
    {
        public JsonNode Upgrade(JsonNode row) => Forward(row);
    }
}

using System.Text.Json.Nodes;
using Synod.TypedState.Versions;

namespace Synod.Contracts.Typed;

/// <summary>
/// Upgrades for a rolling deployment. An instance with such an upgrade reads both formats, and writes the old one until
/// all members of the cluster have the upgrade.
/// </summary>
public static class RowUpgrade
{
    /// <summary>Converts whole rows, with the way back.</summary>
    /// <param name="upgrade">Converts a stored value to the new format.</param>
    /// <param name="downgrade">
    /// Converts it to the old format. A command fails if the upgrade does not give the same value again.
    /// </param>
    public static Func<JsonNode, JsonNode> TwoWay(Func<JsonNode, JsonNode> upgrade, Func<JsonNode, JsonNode> downgrade)
    {
        ArgumentNullException.ThrowIfNull(upgrade);
        ArgumentNullException.ThrowIfNull(downgrade);
        return new RowConversion(upgrade, downgrade).Upgrade;
    }

    /// <summary>Renames a property. Its indexes cover the rows of both formats.</summary>
    /// <param name="from">The old name in the JSON, or a path such as <c>Lines[].Price</c>.</param>
    /// <param name="to">The new name in the JSON.</param>
    public static Func<JsonNode, JsonNode> Rename(string from, string to)
    {
        ArgumentException.ThrowIfNullOrEmpty(from);
        ArgumentException.ThrowIfNullOrEmpty(to);
        return new PropertyRename(from, to).Upgrade;
    }

    /// <summary>Removes a property. Its values stay for the older instances until all members have this.</summary>
    /// <param name="path">Its name in the JSON, or a path such as <c>Address.Fax</c> or <c>Lines[].Note</c>.</param>
    /// <param name="standIn">What the older instances read in new objects, if the property has no default.</param>
    public static Func<JsonNode, JsonNode> Remove(string path, JsonNode? standIn = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return new PropertyRemoval(path, standIn).Upgrade;
    }

    /// <summary>Converts the value of a property, with the way back. The functions also get a null.</summary>
    /// <param name="path">Its name in the JSON, or a path such as <c>Lines[].Price</c>.</param>
    /// <param name="upgrade">Converts a stored value to the new format.</param>
    /// <param name="downgrade">
    /// Converts it to the old format. A command fails if the upgrade does not give the same value again.
    /// </param>
    public static Func<JsonNode, JsonNode> Convert(
        string path, Func<JsonNode?, JsonNode?> upgrade, Func<JsonNode?, JsonNode?> downgrade)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (path.Length == 0)
        {
            throw new ArgumentException(
                "The path must name a property. To convert a whole cell or row, use RowUpgrade.TwoWay.", nameof(path));
        }
        ArgumentNullException.ThrowIfNull(upgrade);
        ArgumentNullException.ThrowIfNull(downgrade);
        return new PropertyConversion(path, upgrade, downgrade).Upgrade;
    }

    /// <summary>
    /// Allows a conversion to lose data on purpose. Otherwise the cluster refuses a conversion whose way back does
    /// not give the stored value.
    /// </summary>
    /// <param name="conversion">The result of <see cref="Convert"/> or <see cref="TwoWay"/>.</param>
    public static Func<JsonNode, JsonNode> Lossy(Func<JsonNode, JsonNode> conversion)
    {
        ArgumentNullException.ThrowIfNull(conversion);
        return conversion.Target is TwoWayUpgrade twoWay ? twoWay.AsLossy().Upgrade : conversion;
    }

    /// <summary>The call that converts the value at a path.</summary>
    internal static string ConverterOf(string path) => path switch
    {
        RowPath.Root => "RowUpgrade.TwoWay(...)",
        _ when RowPath.NameOf(path) is null => ConverterOf(RowPath.ParentOf(path)),
        _ => $"RowUpgrade.Convert(\"{RowPath.Shown(path)}\", ...)",
    };

    /// <summary>Null for a plain function.</summary>
    internal static Func<JsonNode, JsonNode>? DowngradeOf(Func<JsonNode, JsonNode> upgrade) =>
        upgrade.Target is TwoWayUpgrade twoWay ? twoWay.Downgrade : null;

    internal static UpgradeShape ShapeOf(Func<JsonNode, JsonNode> upgrade) =>
        (upgrade.Target as TwoWayUpgrade)?.Shape ?? new(IsTwoWay: false);
}

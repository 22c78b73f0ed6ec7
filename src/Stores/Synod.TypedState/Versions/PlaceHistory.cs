namespace Synod.TypedState.Versions;

/// <summary>What a list of upgrades has done to a place of the format after them.</summary>
/// <param name="EarlierPath">Its path before them; null if another property had its name.</param>
/// <param name="Conversions">The number of functions for the place, or for an object around it.</param>
/// <param name="IsTarget">Whether the last of those names exactly this place.</param>
internal readonly record struct PlaceHistory(string? EarlierPath, int Conversions, bool IsTarget)
{
    public static PlaceHistory Of(string path, IEnumerable<UpgradeShape> upgrades)
    {
        var conversions = 0;
        var isTarget = false;
        foreach (var upgrade in upgrades.Reverse())
        {
            if (upgrade.Vacates(path))
            {
                return new(null, conversions, isTarget);
            }
            if (upgrade.Covers(path))
            {
                isTarget |= conversions == 0 && RowPath.Match(path, upgrade.Pattern) == path;
                conversions++;
            }
            path = upgrade.PathBefore(path);
        }
        return new(path, conversions, isTarget);
    }
}

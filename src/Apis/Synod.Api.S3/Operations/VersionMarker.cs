using System.Globalization;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// The place in the versions of a key at which a listing continues. Clients often delete versions between two pages,
/// and a random id does not say where its version was. So the marker also describes the versions that follow.
/// </summary>
/// <param name="LastId">The last listed version.</param>
/// <param name="RestCount">How many versions follow it. That never grows, because new versions come first.</param>
/// <param name="RestTicksMax">The latest time among them. Clocks differ, so any of them can have it.</param>
internal readonly record struct VersionMarker(string LastId, int RestCount, long RestTicksMax)
{
    public static VersionMarker After(string id, IReadOnlyList<ObjectVersion> versions)
    {
        var times = versions.Skip(IndexOf(id, versions) + 1).Select(static each => each.Modified.UtcTicks).ToList();
        return new(id, times.Count, times.DefaultIfEmpty().Max());
    }

    /// <summary>Any other text than that of <see cref="ToString"/> is a plain id.</summary>
    public static VersionMarker Parse(string text) =>
        text.Split('.') is [var id, var countText, var ticksText]
        && int.TryParse(countText, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
        && long.TryParse(ticksText, NumberStyles.None, CultureInfo.InvariantCulture, out var ticks)
            ? new(id, count, ticks)
            : new(text, int.MaxValue, long.MaxValue);

    /// <summary>Skips only versions that are certainly listed already, or newer than the listing.</summary>
    public IEnumerable<ObjectVersion> RestOf(IReadOnlyList<ObjectVersion> versions)
    {
        var ticksMax = RestTicksMax;
        return versions
            .Skip(Math.Max(IndexOf(LastId, versions) + 1, versions.Count - RestCount))
            .SkipWhile(version => version.Modified.UtcTicks > ticksMax);
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{LastId}.{RestCount}.{RestTicksMax}");

    private static int IndexOf(string id, IReadOnlyList<ObjectVersion> versions) =>
        versions.ToList().FindIndex(version => version.Id == id);
}

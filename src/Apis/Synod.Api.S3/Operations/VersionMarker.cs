using System.Globalization;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// The place in the versions of a key at which a listing continues. Clients often delete versions between two pages,
/// and a random id does not say where its version was. So the marker describes the place in three ways.
/// </summary>
/// <param name="Last">The name of the last listed version.</param>
/// <param name="Next">The name of the version after it, or an empty text.</param>
/// <param name="BorderTicks">
/// No listed version is older than this, and all others are. It is null if no time divides them so, which equal times
/// or different clocks can cause.
/// </param>
internal sealed record VersionMarker(string Last, string Next, long? BorderTicks)
{
    public static VersionMarker After(string id, IReadOnlyList<ObjectVersion> versions)
    {
        var listed = versions.TakeWhile(version => version.Id != id).Count() + 1;
        var last = NameOf(versions[listed - 1]);
        if (listed == versions.Count)
        {
            return new(last, Next: "", BorderTicks: 0);
        }
        var border = versions.Take(listed).Min(TicksOf);
        return new(last, NameOf(versions[listed]), versions.Skip(listed).Max(TicksOf) < border ? border : null);
    }

    /// <summary>Any other text than that of <see cref="ToString"/> is a plain id.</summary>
    public static VersionMarker Parse(string text) => text.Split('.') is [var last, var next, var border]
        ? new(last, next, ParseTicks(border))
        : new(text, Next: "", BorderTicks: null);

    /// <summary>The versions that are not listed yet, or null if deletions have left no trace of the place.</summary>
    public IEnumerable<ObjectVersion>? RestOf(IReadOnlyList<ObjectVersion> versions)
    {
        foreach (var (index, version) in versions.Index())
        {
            if (NameOf(version) == Last || version.Id == Last)
            {
                return versions.Skip(index + 1);
            }
            if (NameOf(version) == Next)
            {
                return versions.Skip(index);
            }
        }
        return BorderTicks is { } border
            ? versions.Reverse().TakeWhile(version => TicksOf(version) < border).Reverse()
            : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Last}.{Next}.{BorderTicks}");

    /// <summary>A new version can take over the id "null", so that name includes the time.</summary>
    private static string NameOf(ObjectVersion version) => version.Id == ObjectVersion.NullId
        ? string.Create(CultureInfo.InvariantCulture, $"{version.Id}-{TicksOf(version)}")
        : version.Id;

    private static long TicksOf(ObjectVersion version) => version.Modified.UtcTicks;

    private static long? ParseTicks(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ticks) ? ticks : null;
}

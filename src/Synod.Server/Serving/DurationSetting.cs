using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.Server.Serving;

/// <summary>Reads a time in etcd's format: <c>500ms</c>, <c>30s</c>, <c>10m</c>, <c>1h30m</c>.</summary>
/// <remarks>A number without a unit means nanoseconds, because programs write etcd's file in this way.</remarks>
internal static partial class DurationSetting
{
    /// <summary>Reads a time.</summary>
    public static bool TryRead(string text, out TimeSpan time)
    {
        time = TimeSpan.Zero;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var nanoseconds))
        {
            time = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
            return true;
        }
        if (Duration().Match(text) is not { Success: true } match)
        {
            return false;
        }
        time = TimeSpan.FromHours(Part(match, "h")) + TimeSpan.FromMinutes(Part(match, "m"))
            + TimeSpan.FromSeconds(Part(match, "s")) + TimeSpan.FromMilliseconds(Part(match, "ms"));
        return true;
    }

    private static int Part(Match match, string unit) =>
        match.Groups[unit].Success ? int.Parse(match.Groups[unit].ValueSpan, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(
        @"^(?=\d)((?<h>\d{1,5})h)?((?<m>\d{1,7})m)?((?<s>\d{1,8})s)?((?<ms>\d{1,9})ms)?$",
        RegexOptions.CultureInvariant)]
    private static partial Regex Duration();
}

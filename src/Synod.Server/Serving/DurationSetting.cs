using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.Server.Serving;

/// <summary>Reads a time in etcd's format: <c>500ms</c>, <c>30s</c>, <c>1.5h</c>, <c>1h30m</c>.</summary>
/// <remarks>A number without a unit means nanoseconds, because programs write etcd's file in this way.</remarks>
internal static partial class DurationSetting
{
    /// <summary>Reads a time.</summary>
    public static bool TryRead(string text, out TimeSpan time)
    {
        var isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var nanoseconds);
        time = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
        return isNumber || TryReadWithUnits(text, out time);
    }

    /// <summary>Reads a time whose numbers all have units. As in Go, its nanoseconds must fit into 63 bits.</summary>
    public static bool TryReadWithUnits(string text, out TimeSpan time)
    {
        var match = Duration().Match(text);
        var nanoseconds = match.Groups["number"].Captures.Zip(
            match.Groups["unit"].Captures,
            static (number, unit) =>
                double.Parse(number.ValueSpan, CultureInfo.InvariantCulture) * NanosecondsOf(unit.Value)).Sum();
        var isTime = match.Success && nanoseconds < long.MaxValue;
        time = TimeSpan.FromTicks(isTime ? (long)Math.Round(nanoseconds / TimeSpan.NanosecondsPerTick) : 0);
        return isTime;
    }

    private static double NanosecondsOf(string unit) => unit switch
    {
        "h" => 3600e9,
        "m" => 60e9,
        "s" => 1e9,
        "ms" => 1e6,
        "ns" => 1,
        _ => 1e3,
    };

    [GeneratedRegex(
        @"^\+?((?<number>[0-9]+(\.[0-9]*)?|\.[0-9]+)(?<unit>[nu\u00B5\u03BCm]?s|m|h))+\z",
        RegexOptions.CultureInvariant)]
    private static partial Regex Duration();
}

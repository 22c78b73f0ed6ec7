using System.Globalization;

namespace Synod.Server.Serving;

/// <summary>
/// The other ways to write a whole number for etcd: <c>8_000</c> and <c>0x1F40</c> in flags, and <c>8e+03</c> in its
/// file, as Helm writes large numbers.
/// </summary>
internal static class NumberSetting
{
    /// <summary>Returns the number in decimal digits. Any other text is returned as it is.</summary>
    public static string ToDigits(string text)
    {
        var (plain, culture) = (text.Replace("_", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);
        if (plain is ['0', 'x' or 'X', .. var hex])
        {
            return ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, culture, out var whole)
                ? whole.ToString(culture)
                : text;
        }
        // Without an exponent, a point can be meant to separate thousands.
        var styles = plain.AsSpan().ContainsAny('e', 'E') ? NumberStyles.Float : NumberStyles.Integer;
        return decimal.TryParse(plain, styles, culture, out var number) && decimal.IsInteger(number)
            ? number.ToString("F0", culture)
            : text;
    }
}

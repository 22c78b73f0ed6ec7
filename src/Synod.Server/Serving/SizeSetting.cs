using System.Globalization;

namespace Synod.Server.Serving;

/// <summary>A number of bytes as people write it: <c>500GB</c>, <c>1.5 TiB</c>, <c>64Gi</c> or plain digits.</summary>
internal static class SizeSetting
{
    private const string Prefixes = "KMGTP";

    /// <summary>Returns null for any other text, and for a size of 0.</summary>
    public static long? Parse(string text)
    {
        var size = text.Trim().ToUpperInvariant();
        var digits = size.TrimEnd([.. Prefixes, 'I', 'B', ' ']);
        decimal? unit = size[digits.Length..].Trim() switch
        {
            "" or "B" => 1,
            [var prefix, .. var rest] when Prefixes.IndexOf(prefix, StringComparison.Ordinal) is >= 0 and var power
                && rest is "" or "B" or "I" or "IB" =>
                (decimal)Math.Pow(rest.StartsWith('I') ? 1024 : 1000, power + 1),
            _ => null,
        };
        digits = NumberSetting.ToDigits(digits);
        return decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count)
            && count <= long.MaxValue / 2 / unit && count * unit is >= 1 and var bytes
            ? (long)bytes
            : null;
    }
}

using System.Globalization;

namespace Synod.Storage.Format;

/// <summary>
/// File names that end in a number from 1 on, as 16 hexadecimal digits. The order of the names is the order of the
/// numbers.
/// </summary>
internal static class NumberedName
{
    private const int Digits = 16;

    internal static string Of(string prefix, ulong number) =>
        prefix + number.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Reads the number of a name. Only a name exactly as <see cref="Of"/> writes it is accepted.</summary>
    internal static bool TryParse(string prefix, string name, out ulong number)
    {
        number = 0;
        return name.Length == prefix.Length + Digits
            && name.StartsWith(prefix, StringComparison.Ordinal)
            && ulong.TryParse(
                name.AsSpan(prefix.Length), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number)
            && number > 0
            && Of(prefix, number) == name;
    }
}

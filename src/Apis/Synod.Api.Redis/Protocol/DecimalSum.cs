using System.Globalization;
using System.Numerics;
using System.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>
/// The sum of INCRBYFLOAT and HINCRBYFLOAT. Redis computes with long double and writes 17 decimal places, so 0.1 + 0.2 is
/// 0.3, and whole numbers above 2^53 stay exact. A double gives neither, so the sum is computed with decimal digits.
/// </summary>
internal static class DecimalSum
{
    /// <summary>The work of a sum, beside one step for each byte of the stored number.</summary>
    public const int Steps = 200;

    private const int Places = 17;

    /// <summary>Further places of a summand are ignored.</summary>
    private const int SummandPlaces = 2 * Places;

    private static readonly BigInteger Unit = BigInteger.Pow(10, SummandPlaces - Places);

    /// <summary>Adds two numbers in text form that <see cref="Numbers"/> reads as doubles.</summary>
    /// <returns>The sum without an exponent, or null if it is infinite.</returns>
    public static string? Of(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (!Numbers.TryRead(left, out double x) || !Numbers.TryRead(right, out double y) || !double.IsFinite(x + y))
        {
            return null;
        }
        var sum = (x == 0 ? 0 : Scaled(left)) + (y == 0 ? 0 : Scaled(right));
        var (units, rest) = BigInteger.DivRem(BigInteger.Abs(sum), Unit);
        units += 2 * rest > Unit || (2 * rest == Unit && !units.IsEven) ? 1 : 0;
        var digits = units.ToString(CultureInfo.InvariantCulture).PadLeft(Places + 1, '0');
        var text = $"{digits[..^Places]}.{digits[^Places..]}".TrimEnd('0').TrimEnd('.');
        return sum.Sign < 0 && !units.IsZero ? "-" + text : text;
    }

    /// <summary>A finite number other than zero, as a multiple of its last place that counts.</summary>
    private static BigInteger Scaled(ReadOnlySpan<byte> number)
    {
        var parts = Encoding.ASCII.GetString(number).TrimEnd('\0').Split('e', 'E');
        var mantissa = parts[0].TrimStart('+', '-').Split('.');
        var fraction = mantissa.ElementAtOrDefault(1) ?? "";
        var digits = (mantissa[0] + fraction).TrimStart('0');
        var exponent = parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0;
        // The range of a double limits this length to some hundred digits, however long the text is.
        var length = digits.Length - fraction.Length + exponent + SummandPlaces;
        var scaled = length <= 0
            ? 0 : BigInteger.Parse(digits.PadRight(length, '0').AsSpan(0, length), provider: CultureInfo.InvariantCulture);
        return number[0] == (byte)'-' ? -scaled : scaled;
    }
}

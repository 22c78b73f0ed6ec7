namespace Synod.Api.S3.Settings;

internal static class Wildcards
{
    /// <summary>
    /// In a pattern, <c>*</c> stands for any characters, and <c>?</c> for one. A pattern takes at most its length times
    /// that of the text.
    /// </summary>
    public static bool MatchAny(string[] patterns, string text) =>
        CodesOf(text) is var given && patterns.Any(pattern => Match(CodesOf(pattern), given));

    /// <summary>For a pattern with at most one <c>*</c>, ignoring case. It reads only the ends of the text.</summary>
    public static bool MatchEnds(string pattern, string text) =>
        pattern.AsSpan().IndexOf('*') is >= 0 and var star
        ? text.Length >= pattern.Length - 1
            && text.AsSpan().StartsWith(pattern.AsSpan(0, star), StringComparison.OrdinalIgnoreCase)
            && text.AsSpan().EndsWith(pattern.AsSpan(star + 1), StringComparison.OrdinalIgnoreCase)
        : text.Equals(pattern, StringComparison.OrdinalIgnoreCase);

    private static bool Match(int[] wanted, int[] given)
    {
        var (p, t, afterStar, retryAt) = (0, 0, -1, 0);
        while (t < given.Length)
        {
            if (p < wanted.Length && wanted[p] == '*')
            {
                (afterStar, retryAt) = (++p, t);
            }
            else if (p < wanted.Length && (wanted[p] == '?' || wanted[p] == given[t]))
            {
                (p, t) = (p + 1, t + 1);
            }
            else if (afterStar >= 0)
            {
                (p, t) = (afterStar, ++retryAt);
            }
            else
            {
                return false;
            }
        }
        return !wanted.AsSpan(p).ContainsAnyExcept('*');
    }

    private static int[] CodesOf(string text) => [.. text.EnumerateRunes().Select(static rune => rune.Value)];
}

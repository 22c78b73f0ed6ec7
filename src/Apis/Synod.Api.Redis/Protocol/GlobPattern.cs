using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Protocol;

/// <summary>Patterns for keys, as in Redis: <c>*</c>, <c>?</c>, <c>[a-c]</c>, <c>[^a]</c> and <c>\</c>.</summary>
internal static class GlobPattern
{
    private static ReadOnlySpan<byte> Special => "*?[\\"u8;

    /// <summary>The bytes that every matching text begins with.</summary>
    public static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> pattern)
    {
        var end = pattern.IndexOfAny(Special);
        return end < 0 ? pattern : pattern[..end];
    }

    /// <exception cref="LimitException">The comparison needs too much work.</exception>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, WorkBudget work)
    {
        var left = work.Left;
        var matches = Matches(pattern, text, ref left);
        work.Spend(work.Left - left);
        return matches;
    }

    /// <summary>
    /// Whether a text matches. The work is at most proportional to the product of both lengths, because after a
    /// mismatch only the last star matches more bytes.
    /// </summary>
    /// <param name="pattern">The pattern.</param>
    /// <param name="text">The text.</param>
    /// <param name="steps">
    /// The work that is left. If it becomes negative, the result is false and means nothing.
    /// </param>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, ref long steps)
    {
        var (p, t) = (0, 0);
        var (afterStar, starText) = (-1, 0);
        while (--steps >= 0)
        {
            if (p < pattern.Length && pattern[p] == (byte)'*')
            {
                (afterStar, starText) = (++p, t);
            }
            else if (t == text.Length || afterStar == pattern.Length)
            {
                return p == pattern.Length;
            }
            else if (p < pattern.Length && MatchesOne(pattern, ref p, text[t], ref steps))
            {
                t++;
            }
            else if (afterStar < 0)
            {
                return false;
            }
            else
            {
                // The star takes at least one more byte, and all up to the next place of a plain byte behind it.
                var rest = text[++starText..];
                var skipped = Special.Contains(pattern[afterStar]) ? 0 : rest.IndexOf(pattern[afterStar]);
                skipped = skipped < 0 ? rest.Length : skipped;
                steps -= skipped / WorkBudget.CopiedBytesPerStep;
                (p, t) = (afterStar, starText += skipped);
            }
        }
        return false;
    }

    /// <summary>
    /// Compares one byte with the pattern. If they match, the position moves to the next element of the pattern.
    /// </summary>
    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int position, byte value, ref long steps)
    {
        var next = position + 1;
        var matches = pattern[position] switch
        {
            (byte)'?' => true,
            (byte)'[' => MatchesClass(pattern, ref next, value),
            (byte)'\\' when next < pattern.Length => pattern[next++] == value,
            var plain => plain == value,
        };
        steps -= next - position - 1;
        position = matches ? next : position;
        return matches;
    }

    private static bool MatchesClass(ReadOnlySpan<byte> pattern, ref int next, byte value)
    {
        var isNegated = next < pattern.Length && pattern[next] == (byte)'^';
        next += isNegated ? 1 : 0;
        var matches = false;
        while (next < pattern.Length && pattern[next] != (byte)']')
        {
            if (pattern[next] == (byte)'\\' && next + 1 < pattern.Length)
            {
                matches |= pattern[next + 1] == value;
                next += 2;
            }
            else if (next + 2 < pattern.Length && pattern[next + 1] == (byte)'-')
            {
                var (low, high) = (pattern[next], pattern[next + 2]);
                matches |= value >= Math.Min(low, high) && value <= Math.Max(low, high);
                next += 3;
            }
            else
            {
                matches |= pattern[next++] == value;
            }
        }
        next = Math.Min(next + 1, pattern.Length);
        return matches != isNegated;
    }
}

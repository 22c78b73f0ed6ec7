using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>Scores between two limits. A limit like <c>(5</c> is not part of the range.</summary>
internal readonly record struct ScoreRange(double Min, bool IsMinOpen, double Max, bool IsMaxOpen)
{
    /// <summary>Reads the limits.</summary>
    public static bool TryRead(ReadOnlySpan<byte> min, ReadOnlySpan<byte> max, out ScoreRange range)
    {
        var isMinOpen = min.StartsWith("("u8);
        var isMaxOpen = max.StartsWith("("u8);
        var isValid = TryReadLimit(isMinOpen ? min[1..] : min, out var low)
            & TryReadLimit(isMaxOpen ? max[1..] : max, out var high);
        range = new ScoreRange(low, isMinOpen, high, isMaxOpen);
        return isValid;
    }

    /// <summary>Whether a score is in the range.</summary>
    public bool Contains(double score) =>
        (IsMinOpen ? score > Min : score >= Min) && (IsMaxOpen ? score < Max : score <= Max);

    /// <summary>Reads a score. As in Redis, an empty text is 0.</summary>
    private static bool TryReadLimit(ReadOnlySpan<byte> text, out double score)
    {
        score = 0;
        return text.IsEmpty || Numbers.TryRead(text, out score);
    }
}

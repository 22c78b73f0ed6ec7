namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>
/// Matches a pattern of Lua by backtracking. Every comparison costs work, so any search can be stopped.
/// </summary>
internal readonly ref struct PatternMatcher(LuaState lua, ReadOnlySpan<char> subject, string pattern)
{
    private const int CapturesMax = 32;

    /// <summary>The most repetitions and captures of a pattern. The matcher recurses for each.</summary>
    private const int DepthMax = 200;

    /// <summary>The lengths of a capture that has not ended, and of one that is a position.</summary>
    private const int Open = -1;
    private const int Position = -2;

    /// <summary>The stack of the thread is checked once for so many levels, whose frames are small.</summary>
    private const int LevelsPerCheck = 8;

    private readonly ReadOnlySpan<char> _text = subject;
    private readonly List<(int Start, int Length)> _captures = [];

    public int CaptureCount => _captures.Count;

    /// <summary>The first position from one on at which a match can begin. It is the end of the text at most.</summary>
    public int Skip(int position)
    {
        if (position >= _text.Length || pattern is [] or [_, '*' or '-' or '?', ..]
            || "^$*+?.()[%-".Contains(pattern[0]))
        {
            return position;
        }
        var skipped = _text[position..].IndexOf(pattern[0]) is >= 0 and var index ? index : _text.Length - position;
        lua.Work.Spend(1 + (skipped / Changes.WorkBudget.ScannedBytesPerStep));
        return position + skipped;
    }

    /// <summary>Matches the pattern from an index on at one position. Returns the end of the match, or -1.</summary>
    public int MatchAt(int position, int index)
    {
        _captures.Clear();
        return Match(position, index, 0);
    }

    /// <summary>A capture of the last match. Without captures, the first one is the whole match.</summary>
    public LuaValue CaptureAt(int number, int start, int end)
    {
        var (from, length) = number < _captures.Count ? _captures[number]
            : number == 0 ? (start, end - start) : throw Error("invalid capture index");
        return length == Position ? (LuaValue)(from + 1)
            : length == Open ? throw Error("unfinished capture")
            : lua.Memory.Count(new string(_text.Slice(from, length)));
    }

    private static bool IsInClass(char next, char name) => char.IsAsciiLetterUpper(name) != ((name | ' ') switch
    {
        _ when !char.IsAsciiLetter(name) => next == name,
        'a' => char.IsAsciiLetter(next),
        'c' => next is < ' ' or '\x7F',
        'd' => char.IsAsciiDigit(next),
        'g' => next is > ' ' and < '\x7F',
        'l' => char.IsAsciiLetterLower(next),
        'p' => next is > ' ' and < '\x7F' && !char.IsAsciiLetterOrDigit(next),
        's' => next is ' ' or (>= '\t' and <= '\r'),
        'u' => char.IsAsciiLetterUpper(next),
        'w' => char.IsAsciiLetterOrDigit(next),
        'x' => char.IsAsciiHexDigit(next),
        'z' => next == 0,
        _ => (next == name) != char.IsAsciiLetterUpper(name),
    });

    private LuaException Error(string message)
    {
        lua.Work.Spend(LuaState.ErrorSteps * (long)Math.Min(pattern.Length / 8, DepthMax));
        return lua.Error(message, level: 1);
    }

    private char PatternAt(int index) => index < pattern.Length ? pattern[index] : char.MaxValue;

    private int Match(int position, int index, int depth)
    {
        if (depth > DepthMax)
        {
            throw Error("pattern too complex");
        }
        if (depth % LevelsPerCheck == LevelsPerCheck - 1)
        {
            LuaState.RequireThreadStack();
        }
        while (position >= 0)
        {
            lua.Work.Spend(1);
            switch (PatternAt(index), PatternAt(index + 1))
            {
                case (char.MaxValue, _):
                    return position;
                case ('$', char.MaxValue):
                    return position == _text.Length ? position : -1;
                case ('(' or ')', _):
                    return MatchCapture(position, index, depth + 1);
                case ('%', 'b'):
                    (position, index) = (SkipBalanced(position, index + 2), index + 4);
                    continue;
                case ('%', 'f'):
                    var set = PatternAt(index + 2) == '['
                        ? index + 2 : throw Error("missing '[' after '%f' in pattern");
                    index = EndOfItem(set);
                    position = !Accepts(position == 0 ? '\0' : _text[position - 1], set, index)
                        && Accepts(position == _text.Length ? '\0' : _text[position], set, index) ? position : -1;
                    continue;
                case ('%', >= '0' and <= '9' and var digit):
                    (position, index) = (SkipCopy(position, digit - '1'), index + 2);
                    continue;
            }
            var end = EndOfItem(index);
            if (PatternAt(end) is '*' or '+' or '-' or '?')
            {
                return MatchRepeated(position, index, end, depth + 1);
            }
            (position, index) = (AcceptsAt(position, index, end) ? position + 1 : -1, end);
        }
        return -1;
    }

    /// <summary>Tries the numbers of repetitions in the order that the sign behind the item asks for.</summary>
    private int MatchRepeated(int position, int index, int end, int depth)
    {
        var (sign, count) = (pattern[end], 0);
        while (sign != '-' && (sign != '?' || count == 0) && AcceptsAt(position + count, index, end))
        {
            count++;
        }
        lua.Work.Spend(count / 4); // A comparison with one character has no price of its own.
        for (; count >= (sign == '+' ? 1 : 0); count += sign == '-' ? 1 : -1)
        {
            var result = Match(position + count, end + 1, depth);
            if (result >= 0 || (sign == '-' && !AcceptsAt(position + count, index, end)))
            {
                return result;
            }
        }
        return -1;
    }

    private int MatchCapture(int position, int index, int depth)
    {
        int result;
        lua.Work.Spend(_captures.Count);
        if (pattern[index] == '(')
        {
            var isPosition = PatternAt(index + 1) == ')';
            _captures.Add(_captures.Count < CapturesMax
                ? (position, isPosition ? Position : Open) : throw Error("too many captures"));
            result = Match(position, index + (isPosition ? 2 : 1), depth);
            _captures.RemoveRange(_captures.Count - 1, result < 0 ? 1 : 0);
            return result;
        }
        var last = _captures.FindLastIndex(static capture => capture.Length == Open);
        var start = last >= 0 ? _captures[last].Start : throw Error("invalid pattern capture");
        _captures[last] = (start, position - start);
        result = Match(position, index + 1, depth);
        _captures[last] = result < 0 ? (start, Open) : _captures[last];
        return result;
    }

    private int SkipBalanced(int position, int index)
    {
        var (opener, closer) =
            index + 1 < pattern.Length ? (pattern[index], pattern[index + 1]) : throw Error("unbalanced pattern");
        var open = position < _text.Length && _text[position] == opener ? 1 : -1;
        while (open > 0 && ++position < _text.Length)
        {
            lua.Work.Spend(1);
            open += _text[position] == closer ? -1 : _text[position] == opener ? 1 : 0;
        }
        return open == 0 ? position + 1 : -1;
    }

    private int SkipCopy(int position, int number)
    {
        var (start, length) = number >= 0 && number < _captures.Count && _captures[number].Length != Open
            ? _captures[number] : throw Error("invalid capture index");
        lua.Work.SpendCopy(2L * Math.Max(length, 0));
        return length >= 0 && _text[position..].StartsWith(_text.Slice(start, length)) ? position + length : -1;
    }

    /// <summary>The index behind a character, class or set.</summary>
    private int EndOfItem(int index)
    {
        if (pattern[index] != '[')
        {
            return pattern[index] != '%' ? index + 1
                : index + 1 < pattern.Length ? index + 2 : throw Error("malformed pattern (ends with '%')");
        }
        var end = index + (PatternAt(index + 1) == '^' ? 2 : 1);
        do
        {
            lua.Work.Spend(1);
            end += end >= pattern.Length ? throw Error("malformed pattern (missing ']')") : pattern[end] == '%' ? 2 : 1;
        }
        while (PatternAt(end) != ']');
        return end + 1;
    }

    private bool AcceptsAt(int position, int index, int end) =>
        position < _text.Length && Accepts(_text[position], index, end);

    private bool Accepts(char next, int index, int end)
    {
        lua.Work.Spend((end - index) / 2);
        if (pattern[index] != '[')
        {
            return pattern[index] == '%'
                ? IsInClass(next, pattern[index + 1]) : pattern[index] == '.' || pattern[index] == next;
        }
        var (isNegated, isInside) = (pattern[index + 1] == '^', false);
        for (var i = index + (isNegated ? 2 : 1); i < end - 1 && !isInside; i++)
        {
            isInside = pattern[i] == '%' ? IsInClass(next, pattern[++i])
                : pattern[i + 1] == '-' && i + 2 < end - 1 ? pattern[i] <= next & next <= pattern[i += 2]
                : pattern[i] == next;
        }
        return isInside != isNegated;
    }
}

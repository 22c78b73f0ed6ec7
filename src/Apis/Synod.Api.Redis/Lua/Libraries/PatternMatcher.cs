namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>
/// Matches a pattern of Lua by backtracking. Every comparison costs work, so any search can be stopped.
/// </summary>
internal readonly ref struct PatternMatcher(LuaState lua, ReadOnlySpan<char> subject, PatternItem pattern)
{
    /// <summary>The most repetitions and captures of a pattern. The matcher recurses for each.</summary>
    public const int DepthMax = 200;

    private const int CapturesMax = 32;

    /// <summary>The lengths of a capture that has not ended, and of one that is a position.</summary>
    private const int Open = -1;
    private const int Position = -2;

    /// <summary>The stack of the thread is checked once for so many levels, whose frames are small.</summary>
    private const int LevelsPerCheck = 8;

    /// <summary>A step looks up so many bytes in a set.</summary>
    private const int BytesPerStep = 6;

    private readonly ReadOnlySpan<char> _text = subject;
    private readonly List<(int Start, int Length)> _captures = [];

    public int CaptureCount => _captures.Count;

    /// <summary>The first position from one on at which a match can begin. It is the end of the text at most.</summary>
    public int Skip(int position) => EndOfRun(position, _text.Length, pattern.Starts, isInside: false);

    /// <summary>Matches the pattern at one position. Returns the end of the match, or -1.</summary>
    public int MatchAt(int position)
    {
        _captures.Clear();
        return Match(position, pattern, 0);
    }

    /// <summary>A capture of the last match. Without captures, the first one is the whole match.</summary>
    public LuaValue CaptureAt(int number, int start, int end)
    {
        var (from, length) = number < _captures.Count ? _captures[number]
            : number == 0 ? (start, end - start) : throw pattern.Error("invalid capture index");
        return length == Position ? (LuaValue)(from + 1)
            : length == Open ? throw pattern.Error("unfinished capture")
            : lua.Memory.Count(new string(_text.Slice(from, length)));
    }

    private int Match(int position, PatternItem item, int depth)
    {
        if (depth > DepthMax)
        {
            throw item.Error("pattern too complex");
        }
        if (depth % LevelsPerCheck == LevelsPerCheck - 1)
        {
            LuaState.RequireThreadStack();
        }
        for (; ; item = item.Next)
        {
            lua.Work.Spend(2);
            switch (item.Kind)
            {
                case ItemKind.Set when item.Sign != 0:
                    return item.Sign == '-'
                        ? MatchFewest(position, item, depth + 1) : MatchMost(position, item, depth + 1);
                case ItemKind.Set:
                    position = position < _text.Length && item.Set.Contains(_text[position]) ? position + 1 : -1;
                    break;
                case ItemKind.End or ItemKind.TextEnd:
                    return item.Kind == ItemKind.End || position == _text.Length ? position : -1;
                case ItemKind.Balance:
                    position = SkipBalanced(position, item.At(2), item.At(3));
                    break;
                case ItemKind.Frontier:
                    position = !item.Set.Contains(position == 0 ? '\0' : _text[position - 1])
                        && item.Set.Contains(position == _text.Length ? '\0' : _text[position]) ? position : -1;
                    break;
                case ItemKind.Copy:
                    position = SkipCopy(position, item);
                    break;
                default:
                    return MatchCapture(position, item, depth + 1);
            }
            if (position < 0)
            {
                return -1;
            }
        }
    }

    /// <summary>Tries the longest repetition first. Later attempts are only where the rest can begin.</summary>
    private int MatchMost(int position, PatternItem item, int depth)
    {
        var first = item.Sign == '+' ? position + 1 : position;
        var last = item.Sign == '?' ? Math.Min(position + 1, _text.Length) : _text.Length;
        for (position = EndOfRun(position, last, item.Set, isInside: true); position >= first; position--)
        {
            if (Match(position, item.Next, depth) is >= 0 and var result)
            {
                return result;
            }
            var before = position;
            for (ref readonly var starts = ref item.Next.Starts;
                position > first && !starts.Contains(_text[position - 1]);)
            {
                position--;
            }
            lua.Work.Spend((before - position) / BytesPerStep);
        }
        return -1;
    }

    private int MatchFewest(int position, PatternItem item, int depth)
    {
        while (true)
        {
            var result = Match(position, item.Next, depth);
            if (result >= 0 || position == _text.Length || !item.Set.Contains(_text[position]))
            {
                return result;
            }
            var stops = item.Next.Starts;
            stops.Add(item.Set, isNegated: true);
            position = EndOfRun(position + 1, _text.Length, stops, isInside: false);
        }
    }

    private int EndOfRun(int position, int last, in ByteSet set, bool isInside)
    {
        var end = position;
        foreach (var next in _text[position..last])
        {
            if (set.Contains(next) != isInside)
            {
                break;
            }
            end++;
        }
        lua.Work.Spend(1 + ((end - position) / BytesPerStep));
        return end;
    }

    private int MatchCapture(int position, PatternItem item, int depth)
    {
        int result;
        lua.Work.Spend(_captures.Count);
        if (item.Kind != ItemKind.Close)
        {
            _captures.Add(_captures.Count < CapturesMax
                ? (position, item.Kind == ItemKind.Position ? Position : Open) : throw item.Error("too many captures"));
            result = Match(position, item.Next, depth);
            _captures.RemoveRange(_captures.Count - 1, result < 0 ? 1 : 0);
            return result;
        }
        var last = _captures.FindLastIndex(static capture => capture.Length == Open);
        var start = last >= 0 ? _captures[last].Start : throw item.Error("invalid pattern capture");
        _captures[last] = (start, position - start);
        result = Match(position, item.Next, depth);
        _captures[last] = result < 0 ? (start, Open) : _captures[last];
        return result;
    }

    private int SkipBalanced(int position, char opener, char closer)
    {
        var (start, open) = (position, position < _text.Length && _text[position] == opener ? 1 : -1);
        while (open > 0 && ++position < _text.Length)
        {
            open += _text[position] == closer ? -1 : _text[position] == opener ? 1 : 0;
        }
        lua.Work.Spend((position - start) / BytesPerStep);
        return open == 0 ? position + 1 : -1;
    }

    private int SkipCopy(int position, PatternItem item)
    {
        var number = item.At(1) - '1';
        var (start, length) = number >= 0 && number < _captures.Count && _captures[number].Length != Open
            ? _captures[number] : throw item.Error("invalid capture index");
        lua.Work.SpendCopy(2L * Math.Max(length, 0));
        return length >= 0 && _text[position..].StartsWith(_text.Slice(start, length)) ? position + length : -1;
    }
}

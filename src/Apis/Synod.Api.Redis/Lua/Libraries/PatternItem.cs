using System.Runtime.CompilerServices;

namespace Synod.Api.Redis.Lua.Libraries;

internal enum ItemKind
{
    /// <summary>A character, class or set, which a sign can repeat.</summary>
    Set,
    End,
    TextEnd,
    Open,
    Position,
    Close,
    Balance,
    Frontier,
    Copy,
}

/// <summary>One bit for each byte.</summary>
[InlineArray(4)]
internal struct ByteSet
{
    private ulong _bits;

    public readonly bool Contains(char next) => ((this[(next >> 6) & 3] >> next) & 1) != 0;

    public void Add(char first, char last)
    {
        for (var word = first >> 6; first <= last && word <= last >> 6; word++)
        {
            this[word] |= (word == first >> 6 ? ulong.MaxValue << first : ulong.MaxValue)
                & (word == last >> 6 ? ulong.MaxValue >> ~last : ulong.MaxValue);
        }
    }

    public void Add(in ByteSet other, bool isNegated = false)
    {
        for (var word = 0; word < 4; word++)
        {
            this[word] |= isNegated ? ~other[word] : other[word];
        }
    }
}

/// <summary>
/// An item of a pattern. It is read when a match first reaches it, because Lua reports an error only then.
/// </summary>
internal sealed class PatternItem
{
    /// <summary>The price also limits the memory of the items.</summary>
    private const int ReadSteps = 24;

    private const string ClassNames = "acdglpsuwxz";

    /// <summary>For each name, the first and the last byte of each range.</summary>
    private static readonly ByteSet[] Classes = Array.ConvertAll(
        ["AZaz", "\0\x1F\x7F\x7F", "09", "!~", "az", "!/:@[`{~", "\t\r  ", "AZ", "09AZaz", "09AFaf", "\0\0"],
        static (string ranges) => SetOf(ranges));

    private readonly LuaState _lua;
    private readonly string _pattern;
    private readonly int _start;
    private readonly int _end;
    private readonly ByteSet _set;
    private ByteSet _starts;
    private bool _knowsStarts;

    public PatternItem(LuaState lua, string pattern, int start)
    {
        lua.Work.Spend(ReadSteps);
        (_lua, _pattern, _start) = (lua, pattern, start);
        (Kind, _end) = (At(0), At(1)) switch
        {
            (char.MaxValue, _) => (ItemKind.End, start),
            ('$', char.MaxValue) => (ItemKind.TextEnd, start + 1),
            ('(', ')') => (ItemKind.Position, start + 2),
            ('(', _) => (ItemKind.Open, start + 1),
            (')', _) => (ItemKind.Close, start + 1),
            ('%', 'b') => (ItemKind.Balance, At(3) != char.MaxValue ? start + 4 : throw Error("unbalanced pattern")),
            ('%', 'f') => (ItemKind.Frontier, At(2) == '['
                ? ReadSet(start + 2, ref _set) : throw Error("missing '[' after '%f' in pattern")),
            ('%', >= '0' and <= '9') => (ItemKind.Copy, start + 2),
            _ => (ItemKind.Set, ReadSet(start, ref _set)),
        };
        Sign = Kind == ItemKind.Set && At(_end - start) is '*' or '+' or '-' or '?' ? pattern[_end++] : '\0';
    }

    public ItemKind Kind { get; }

    /// <summary>The sign of a repetition, or zero.</summary>
    public char Sign { get; }

    public ref readonly ByteSet Set => ref _set;

    public PatternItem Next => field ??= new PatternItem(_lua, _pattern, _end);

    /// <summary>A match from this item on can begin only with one of these bytes, or at the end of the text.</summary>
    public ref readonly ByteSet Starts
    {
        get
        {
            for (var item = this; !_knowsStarts; item = _knowsStarts ? item : item.Next)
            {
                _lua.Work.Spend(1);
                var isEmpty = item.Kind is ItemKind.Open or ItemKind.Position or ItemKind.Close;

                // Only a set and a frontier have bytes. The items that can begin with any byte negate an empty set.
                _starts.Add(item._set, isNegated: item.Kind is ItemKind.End or ItemKind.Balance or ItemKind.Copy);
                _knowsStarts = !isEmpty && item.Sign is '\0' or '+';
            }
            return ref _starts;
        }
    }

    /// <summary>A character of the pattern, counted from this item.</summary>
    public char At(int offset) => _start + offset < _pattern.Length ? _pattern[_start + offset] : char.MaxValue;

    /// <summary>The exception costs time for each level of the matcher that it leaves.</summary>
    public LuaException Error(string message)
    {
        _lua.Work.Spend(LuaState.ErrorSteps * (long)Math.Min(_start / 2, PatternMatcher.DepthMax));
        return _lua.Error(message, level: 1);
    }

    private static ByteSet SetOf(string ranges)
    {
        var set = default(ByteSet);
        for (var i = 0; i < ranges.Length; i += 2)
        {
            set.Add(ranges[i], ranges[i + 1]);
        }
        return set;
    }

    /// <summary>Adds the bytes that a character behind a percent sign stands for.</summary>
    private static void AddClass(char name, ref ByteSet set)
    {
        if (char.IsAsciiLetter(name) && ClassNames.AsSpan().IndexOf((char)(name | ' ')) is >= 0 and var index)
        {
            set.Add(Classes[index], isNegated: char.IsAsciiLetterUpper(name));
        }
        else
        {
            set.Add(name, name);
        }
    }

    /// <summary>Reads a character, class or set, and returns the index behind it.</summary>
    private int ReadSet(int index, ref ByteSet set)
    {
        switch (_pattern[index])
        {
            case '[':
                return ReadBrackets(index, ref set);
            case '%':
                var name = At(index + 1 - _start);
                AddClass(name != char.MaxValue ? name : throw Error("malformed pattern (ends with '%')"), ref set);
                return index + 2;
            case var plain:
                set.Add(plain == '.' ? '\0' : plain, plain == '.' ? '\xFF' : plain);
                return index + 1;
        }
    }

    private int ReadBrackets(int index, ref ByteSet set)
    {
        var (isNegated, inside) = (At(index + 1 - _start) == '^', default(ByteSet));
        var first = index + (isNegated ? 2 : 1);
        var end = first;
        do
        {
            _lua.Work.Spend(2);
            end += end >= _pattern.Length ? throw Error("malformed pattern (missing ']')")
                : _pattern[end] == '%' ? 2 : 1;
        }
        while (At(end - _start) != ']');
        for (var i = first; i < end; i++)
        {
            if (_pattern[i] == '%')
            {
                AddClass(_pattern[++i], ref inside);
            }
            else
            {
                inside.Add(_pattern[i], _pattern[_pattern[i + 1] == '-' && i + 2 < end ? i += 2 : i]);
            }
        }
        set.Add(inside, isNegated);
        return end + 1;
    }
}

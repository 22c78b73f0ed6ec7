using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// A long string that shares its bytes with others: a part of a text, or two such strings in a row. It is copied when
/// it is first needed in one piece. Otherwise a loop with <c>s = s:sub(1, i) .. x .. s:sub(i + 2)</c> would copy all of
/// <c>s</c> in each round, and a long copy takes several times as long in .NET as in C.
/// </summary>
internal sealed class LazyString
{
    public const int OwnBytes = 56;

    /// <summary>A shorter string is copied at once.</summary>
    public const int LengthMin = 1024;

    /// <summary>With shorter pieces on average, the string is copied, because each piece takes memory.</summary>
    private const int PieceLengthMin = 128;

    /// <summary>The same for a search, which visits all pieces.</summary>
    private const int SearchedPieceLengthMin = 2048;

    private const int VisitSteps = 3;
    private const int CutSteps = 48;

    private readonly LuaState _lua;
    private int _start;
    private int _pieces = 1;

    /// <summary>The work for reading this string in pieces.</summary>
    private long _readSteps;

    private LazyString(LuaState lua, string source, int start, int length) =>
        (_lua, Source, _start, Length) = (lua, source, start, length);

    private LazyString(LuaState lua, LazyString left, LazyString right) =>
        (_lua, Left, Right, Length, _pieces) =
        (lua, left, right, left.Length + right.Length, left._pieces + right._pieces);

    public int Length { get; }

    /// <summary>The text that contains this string; null if it has two halves.</summary>
    public string? Source { get; private set; }

    public LazyString? Left { get; private set; }

    public LazyString? Right { get; private set; }

    public string Text
    {
        get
        {
            if (Source?.Length != Length)
            {
                _lua.Memory.Count(LuaMemory.StringBytes + Length);
                Detach();
            }
            return Source!;
        }
    }

    /// <summary>The bytes for a search. They are valid until the next use of this property on any string.</summary>
    public ReadOnlySpan<char> Span
    {
        get
        {
            if (Source is not null)
            {
                return Source.AsSpan(_start, Length);
            }
            if (IsWorthCopying || _pieces > Length / SearchedPieceLengthMin
                || !_lua.Memory.TryBorrow(Length, out var buffer))
            {
                return Text;
            }
            SpendRead(Length / WorkBudget.ScannedBytesPerStep * 2);
            CopyTo(0, buffer);
            return buffer;
        }
    }

    /// <summary>Whether reading in pieces has cost as much as one copy.</summary>
    private bool IsWorthCopying => _readSteps > LuaMemory.StepsOf(Length);

    /// <summary>Joins two strings, which must be on the stack.</summary>
    public static LuaValue Join(LuaState lua, LuaValue left, LuaValue right)
    {
        lua.Memory.Require((long)left.Length!.Value + right.Length!.Value);
        if (left.Length == 0 || right.Length == 0)
        {
            return left.Length == 0 ? right : left;
        }
        if (left.Length + right.Length < LengthMin)
        {
            return lua.Memory.Count(left.String + right.String);
        }
        lua.Work.Spend(VisitSteps);
        lua.Memory.Count(2 * OwnBytes);
        var joined = new LazyString(lua, Of(lua, left), Of(lua, right));
        return joined._pieces > joined.Length / PieceLengthMin ? joined.Text : joined;
    }

    /// <summary>Returns a part of a string, which must be on the stack.</summary>
    public static LuaValue Cut(LuaState lua, LuaValue text, int start, int length)
    {
        if (length < LengthMin)
        {
            return (text.Reference as LazyString)?.Copy(start, length)
                ?? lua.Memory.Count(text.String!.Substring(start, length));
        }
        lua.Work.Spend(CutSteps);
        List<LazyString> pieces = [];
        foreach (var (piece, from, count) in Of(lua, text).Cover(start, length, keepsWhole: true))
        {
            pieces.Add(count == piece.Length ? piece : new LazyString(lua, piece.Source!, piece._start + from, count));
        }
        lua.Memory.Count(OwnBytes * (pieces.Count + 1L));
        return Balance(0, pieces.Count);

        LazyString Balance(int first, int count) => count == 1 ? pieces[first]
            : new(lua, Balance(first, count / 2), Balance(first + (count / 2), count - (count / 2)));
    }

    /// <summary>Copies a part of this string.</summary>
    public string Copy(int start, int length)
    {
        _lua.Memory.Count(LuaMemory.StringBytes + length);
        return Source is null && IsWorthCopying ? Text.Substring(start, length) : CopyUncounted(start, length);
    }

    /// <summary>Gives this string a text of its own. The caller counts its memory.</summary>
    public void Detach() => (Source, _start, Left, Right, _pieces) = (CopyUncounted(0, Length), 0, null, null, 1);

    private static LazyString Of(LuaState lua, LuaValue text) =>
        text.Reference as LazyString ?? new LazyString(lua, text.String!, 0, text.Length!.Value);

    private string CopyUncounted(int start, int length) => Source?.Substring(_start + start, length)
        ?? string.Create(length, (Whole: this, start), static (into, part) => part.Whole.CopyTo(part.start, into));

    private void CopyTo(int start, Span<char> into)
    {
        foreach (var (piece, from, count) in Cover(start, into.Length, keepsWhole: false))
        {
            piece.Source.AsSpan(piece._start + from, count).CopyTo(into);
            into = into[count..];
        }
    }

    /// <summary>Lists the pieces of a part in their order. Repeated joins nest too deeply for a recursion.</summary>
    /// <param name="start">The first byte.</param>
    /// <param name="length">The number of bytes.</param>
    /// <param name="keepsWhole">Whether a piece that lies inside the part can have two halves.</param>
    private IEnumerable<(LazyString Piece, int From, int Count)> Cover(int start, int length, bool keepsWhole)
    {
        var later = new Stack<LazyString>();
        for (var next = this; length > 0;)
        {
            SpendRead(VisitSteps);
            if (next.Source is not null || (keepsWhole && start == 0 && next.Length <= length))
            {
                var count = Math.Min(length, next.Length - start);
                yield return (next, start, count);
                (start, length) = (0, length - count);
                next = length > 0 ? later.Pop() : next;
            }
            else if (start >= next.Left!.Length)
            {
                (start, next) = (start - next.Left.Length, next.Right!);
            }
            else
            {
                later.Push(next.Right!);
                next = next.Left;
            }
        }
    }

    private void SpendRead(long steps)
    {
        _lua.Work.Spend(steps);
        _readSteps += steps;
    }
}

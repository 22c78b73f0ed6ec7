using System.Runtime.InteropServices;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// A long string that differs from another one only at its ends. Its bytes are copied when they are first needed in one
/// piece. Otherwise a loop with <c>s = s .. x</c>, <c>s = x .. s</c> or <c>s = s:sub(2)</c> would copy all of <c>s</c>
/// in each round.
/// </summary>
/// <remarks>
/// Successive strings share a middle, and the additions before and after it. These only grow, so each string is a fixed
/// range of them. Positions count from the start of the middle, and are negative in the additions before it.
/// </remarks>
internal sealed class LazyString
{
    public const int OwnBytes = 64;

    /// <summary>A shorter string is copied at once.</summary>
    private const int LengthMin = 1024;

    /// <summary>
    /// An addition is copied twice, and bytes that are cut off keep their memory. So they must be at most this part.
    /// </summary>
    private const int ChangeDivisor = 8;

    private readonly LuaState _lua;
    private int _first;

    private LazyString(LuaState lua, string middle, Additions? added, int first, int length) =>
        (_lua, Middle, Added, _first, Length) = (lua, middle, added, first, length);

    public int Length { get; }

    public string Middle { get; private set; }

    public Additions? Added { get; private set; }

    public string Text
    {
        get
        {
            if (_first != 0 || Length != Middle.Length)
            {
                (Middle, Added, _first) = (Copy(0, Length), null, 0);
            }
            return Middle;
        }
    }

    /// <summary>A text that ends with this string, and the index at which this string begins.</summary>
    public (string Text, int Origin) AsSuffix => _first >= 0 && End == Middle.Length ? (Middle, _first) : (Text, 0);

    private int End => _first + Length;

    public static bool Pays(int length, long changed) => length >= LengthMin && changed <= length / ChangeDivisor;

    /// <summary>Adds texts with about so many bytes before and after a string, which must be on the stack.</summary>
    public static LazyString Extend(
        LuaState lua, ReadOnlySpan<string> before, LuaValue text, ReadOnlySpan<string> after, long bytes)
    {
        lua.Memory.Count(OwnBytes + bytes);
        var (middle, added, first) = text.Reference is LazyString lazy
            && (before.IsEmpty || lazy._first == -(lazy.Added?.Before.Count ?? 0))
            && (after.IsEmpty || lazy.End == lazy.Middle.Length + (lazy.Added?.After.Count ?? 0))
            ? (lazy.Middle, lazy.Added ?? new(), lazy._first) : (text.String!, new Additions(), 0);
        var end = first + text.Length!.Value;
        for (var i = before.Length - 1; i >= 0; first -= before[i--].Length)
        {
            added.Before.AddRange(before[i].AsSpan());
            CollectionsMarshal.AsSpan(added.Before)[^before[i].Length..].Reverse();
        }
        foreach (var addition in after)
        {
            added.After.AddRange(addition.AsSpan());
            end += addition.Length;
        }
        return new LazyString(lua, middle, added, first, end - first);
    }

    /// <summary>Returns a part of a string, which must be on the stack.</summary>
    public static LuaValue Cut(LuaState lua, LuaValue text, int start, int length)
    {
        var lazy = text.Reference as LazyString;
        var (middle, added, first) = lazy is null ? (text.String!, null, 0) : (lazy.Middle, lazy.Added, lazy._first);
        if (!Pays(length, middle.Length + (added?.Bytes ?? 0) - length))
        {
            return lazy?.Copy(start, length) ?? lua.Memory.Count(middle.Substring(start, length));
        }
        lua.Memory.Count(OwnBytes);
        return new LazyString(lua, middle, added, first + start, length);
    }

    /// <summary>Copies a part of this string.</summary>
    public string Copy(int start, int length)
    {
        _lua.Memory.Count(LuaMemory.StringBytes + length);
        return string.Create(length, (Source: this, From: _first + start), static (rest, range) =>
        {
            var (middle, added, from) = (range.Source.Middle, range.Source.Added, range.From);
            if (from < 0)
            {
                var count = Math.Min(-from, rest.Length);
                CollectionsMarshal.AsSpan(added!.Before).Slice(-from - count, count).CopyTo(rest);
                rest[..count].Reverse();
                rest = rest[count..];
                from = 0;
            }
            var shared = middle.AsSpan(Math.Min(from, middle.Length));
            shared = shared[..Math.Min(shared.Length, rest.Length)];
            shared.CopyTo(rest);
            if (shared.Length < rest.Length)
            {
                rest = rest[shared.Length..];
                CollectionsMarshal.AsSpan(added!.After).Slice(Math.Max(0, from - middle.Length), rest.Length)
                    .CopyTo(rest);
            }
        });
    }

    /// <summary>The bytes around a middle. Those before it are in reverse order.</summary>
    internal sealed class Additions
    {
        public List<char> Before { get; } = [];

        public List<char> After { get; } = [];

        public int Bytes => Before.Count + After.Count;
    }
}

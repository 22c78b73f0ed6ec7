using System.Text;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// A long string with short additions, whose bytes are joined when they are first needed. Otherwise a loop with
/// <c>s = s .. x</c> would copy all of <c>s</c> in each round. Successive strings share one list of additions.
/// </summary>
internal sealed class GrowingString
{
    public const int OwnBytes = 64;

    /// <summary>A shorter string is copied at once.</summary>
    private const int LengthMin = 1024;

    /// <summary>An addition is copied twice, so it must be shorter than this part of the string.</summary>
    private const int AdditionDivisor = 8;

    private readonly LuaState _lua;

    private GrowingString(LuaState lua, string head, StringBuilder tail) =>
        (_lua, Head, Tail, Length) = (lua, head, tail, head.Length + tail.Length);

    public int Length { get; }

    public string Head { get; private set; }

    /// <summary>Null once the head has all bytes. It can end with the additions of later strings.</summary>
    public StringBuilder? Tail { get; private set; }

    public string Text => Tail is null ? Head : Join();

    public static bool Pays(int length, long added) => length >= LengthMin && added <= length / AdditionDivisor;

    /// <summary>The string must be on the stack.</summary>
    public static GrowingString Append(LuaState lua, LuaValue text, ReadOnlySpan<string> additions, long addedBytes)
    {
        lua.Memory.Count(OwnBytes + addedBytes);
        var (head, tail) =
            text.Reference is GrowingString { Tail: { } shared } last && last.Head.Length + shared.Length == last.Length
                ? (last.Head, shared) : (text.String!, new StringBuilder());
        foreach (var addition in additions)
        {
            tail.Append(addition);
        }
        return new GrowingString(lua, head, tail);
    }

    private string Join()
    {
        _lua.Memory.Count(LuaMemory.StringBytes + Length);
        Head = string.Create(Length, this, static (bytes, parts) =>
        {
            parts.Head.CopyTo(bytes);
            parts.Tail!.CopyTo(0, bytes[parts.Head.Length..], bytes.Length - parts.Head.Length);
        });
        Tail = null;
        return Head;
    }
}

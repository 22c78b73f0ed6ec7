using System.Text;
using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// Limits the memory of one script. It adds up all allocations. When their sum reaches the limit, it measures what the
/// script can still reach, and continues from that size. The sizes are close to those of Lua, and the same everywhere.
/// </summary>
internal sealed class LuaMemory(LuaState lua, long argumentBytes)
{
    public const int BytesMax = 16 * 1024 * 1024;
    public const int StringBytes = 24;
    public const int ClosureBytes = 48;
    public const int UpvalueBytes = 48;

    /// <summary>
    /// A step allocates and fills this many bytes. A large object takes longer, as it needs new pages.
    /// </summary>
    private const int BytesPerStep = 32;
    private const int LargeBytesPerStep = 8;
    private const int LargeBytesMin = 64 * 1024;

    /// <summary>A shorter string counts for each of its uses, which is cheaper than to recognize it.</summary>
    private const int SharedLengthMin = 40;

    private const int ObjectSteps = 16;

    /// <summary>The reachable memory at the last measurement, and all allocations since.</summary>
    public long Used { get; private set; }

    /// <summary>Counts an allocation before it happens.</summary>
    /// <param name="bytes">Its size.</param>
    /// <param name="replaced">The size of reachable memory that becomes free in turn.</param>
    /// <exception cref="LimitException">The script would have too much memory.</exception>
    public void Count(long bytes, long replaced = 0)
    {
        if ((Used += bytes - replaced) > BytesMax + argumentBytes
            && (Used = Measure() + bytes - replaced) > BytesMax + argumentBytes)
        {
            throw new LimitException($"ERR the script was stopped at {BytesMax} bytes of memory; nothing was changed");
        }
        lua.Work.Spend(2 + (bytes / (bytes < LargeBytesMin ? BytesPerStep : LargeBytesPerStep)));
    }

    /// <summary>Counts a new string that is short, or no longer than a part of another one.</summary>
    public string Count(string text)
    {
        Count(StringBytes + text.Length);
        return text;
    }

    private long Measure()
    {
        lua.Work.Spend((4 * ObjectSteps) + (lua.Bytes / BytesPerStep));
        lua.ClearUnused();
        var (seen, waiting, bytes) =
            (new HashSet<object>(ReferenceEqualityComparer.Instance), new Stack<object>(), lua.Bytes);
        for (var slot = 0; slot < lua.Top; slot++)
        {
            Visit(lua[slot].Reference);
        }
        while (waiting.TryPop(out var next))
        {
            switch (next)
            {
                case LuaTable table:
                    bytes += table.Bytes;
                    Visit(table.Metatable);
                    for (var place = 0; place < table.Places; place++)
                    {
                        var (key, value) = table.PairAt(place);
                        Visit(key.Reference);
                        Visit(value.Reference);
                    }
                    break;
                case LuaClosure closure:
                    bytes += ClosureBytes + (sizeof(long) * closure.Upvalues.Length);
                    Visit(closure.Prototype.Chunk);
                    Array.ForEach(closure.Upvalues, Visit);
                    break;
                case LazyString lazy:
                    bytes += LazyString.OwnBytes;
                    Visit(lazy.Middle);
                    Visit(lazy.Added);
                    break;
                case Upvalue upvalue:
                    bytes += UpvalueBytes;
                    Visit(upvalue.Value.Reference);
                    break;
                case NativeFunction function:
                    bytes += ClosureBytes;
                    Array.ForEach(function.Held, held => Visit(held.Reference));
                    break;
                default:
                    bytes += next switch
                    {
                        string text => StringBytes + text.Length,
                        StringBuilder builder => builder.Length,
                        LazyString.Additions added => added.Bytes,
                        Compiler.Chunk chunk => chunk.CountedBytes,
                        _ => 0,
                    };
                    break;
            }
        }
        return bytes;

        void Visit(object? reference)
        {
            lua.Work.Spend(1);
            if (reference is string { Length: < SharedLengthMin } text)
            {
                bytes += StringBytes + text.Length;
            }
            else if (reference is not (null or LuaTable { IsReadOnly: true }))
            {
                lua.Work.Spend(ObjectSteps);
                if (seen.Add(reference))
                {
                    waiting.Push(reference);
                }
            }
        }
    }
}

/// <summary>
/// Builds a string. It stays on the stack until its library function ends, so that its memory counts.
/// </summary>
internal readonly struct LuaText
{
    private readonly LuaState _lua;
    private readonly StringBuilder _builder = new();

    public LuaText(LuaState lua) => (_lua = lua).Push(LuaValue.OfUserData(_builder));

    public int Length => _builder.Length;

    public void Add(ReadOnlySpan<char> text)
    {
        _lua.Memory.Count(text.Length);
        _builder.Append(text);
    }

    public void Add(char character, int count = 1)
    {
        _lua.Memory.Count(count);
        _builder.Append(character, count);
    }

    /// <summary>Returns the string, which replaces this builder.</summary>
    public string Finish()
    {
        _lua.Memory.Count(LuaMemory.StringBytes + Length, replaced: Length);
        return _builder.ToString();
    }
}

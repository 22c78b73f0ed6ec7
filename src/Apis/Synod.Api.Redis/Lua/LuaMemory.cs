using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// Limits the memory of one script. It adds up all allocations. When their sum reaches the limit, it measures what the
/// script can still reach, and continues from that size. The sizes are close to those of Lua, and the same everywhere.
/// </summary>
internal sealed class LuaMemory(LuaState lua, long argumentBytes)
{
    public const int BytesMax = 32 * 1024 * 1024;
    public const int StringBytes = 24;
    public const int ClosureBytes = 48;
    public const int UpvalueBytes = 48;

    /// <summary>An object of .NET is large from 85,000 bytes on, and each byte of a string takes two.</summary>
    private const int LargeBytesMin = 42_000;

    /// <summary>The longest buffer for searches. It does not count as memory of the script.</summary>
    private const int BorrowedLengthMax = 2 << 20;

    /// <summary>A string keeps its hash from this length on.</summary>
    private const int HashedLengthMin = 32;

    /// <summary>A shorter string counts for each of its uses, which is cheaper than to recognize it.</summary>
    private const int SharedLengthMin = 40;

    private const int ObjectSteps = 16;

    private char[] _borrowed = [];
    private Dictionary<string, int>? _hashes;

    /// <summary>The last two of these strings, which a loop probably uses again.</summary>
    private (string? Text, int Hash) _last;
    private (string? Text, int Hash) _beforeLast;

    /// <summary>The reachable memory at the last measurement, and all allocations since.</summary>
    public long Used { get; private set; }

    /// <summary>The work of an allocation.</summary>
    public static long StepsOf(long bytes) => 2 + (bytes / WorkBudget.AllocatedBytesPerStep);

    /// <summary>Counts an allocation before it happens.</summary>
    /// <param name="bytes">Its size.</param>
    /// <param name="replaced">The size of reachable memory that becomes free in turn.</param>
    /// <exception cref="LimitException">The script would have too much memory.</exception>
    public void Count(long bytes, long replaced = 0)
    {
        if ((Used += bytes - replaced) > BytesMax + argumentBytes)
        {
            Require(Used = Measure() + bytes - replaced);
        }
        lua.Work.Spend(StepsOf(bytes));
    }

    /// <exception cref="LimitException">The script may not have so much memory.</exception>
    public void Require(long bytes)
    {
        if (bytes > BytesMax + argumentBytes)
        {
            throw new LimitException(KnownErrors.ScriptMemory);
        }
    }

    /// <summary>Returns the one buffer that takes the place of a large object, if the length needs it.</summary>
    public bool TryBorrow(int length, out Span<char> buffer)
    {
        var fits = length is >= LargeBytesMin and <= BorrowedLengthMax;
        if (fits && length > _borrowed.Length)
        {
            lua.Work.Spend(StepsOf(2L * length));
            _borrowed = GC.AllocateUninitializedArray<char>(Math.Min(2 * length, BorrowedLengthMax));
        }
        buffer = fits ? _borrowed.AsSpan(0, length) : default;
        return fits;
    }

    /// <summary>Returns the hash of a key, and counts its work. A long string is hashed once, as in Lua.</summary>
    public int HashOf(in LuaValue key)
    {
        if (key.IsConstant)
        {
            return key.Hash;
        }
        if (key.String is not { Length: >= HashedLengthMin } text)
        {
            lua.Work.Spend((key.Length ?? 0) / (2 * WorkBudget.HashedBytesPerStep));
            return key.Hash;
        }
        if (ReferenceEquals(text, _last.Text) || ReferenceEquals(text, _beforeLast.Text))
        {
            return ReferenceEquals(text, _last.Text) ? _last.Hash : _beforeLast.Hash;
        }
        lua.Work.Spend(WorkBudget.LookupSteps);
        if (!(_hashes ??= new(ReferenceEqualityComparer.Instance)).TryGetValue(text, out var hash))
        {
            lua.Work.Spend(ObjectSteps + (text.Length / WorkBudget.HashedBytesPerStep));
            _hashes.Add(text, hash = key.Hash);
        }
        (_beforeLast, _last) = (_last, (text, hash));
        return hash;
    }

    /// <summary>Counts a new string that is short, or no longer than a part of another one.</summary>
    public string Count(string text)
    {
        Count(StringBytes + text.Length);
        return text;
    }

    private long Measure()
    {
        lua.Work.Spend((4 * ObjectSteps) + (lua.Bytes / WorkBudget.CopiedBytesPerStep));
        lua.ClearUnused();
        (_hashes, _last, _beforeLast) = (null, default, default); // They would keep unreachable strings.
        List<LazyString> parts = [];
        object? previous = null;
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
                        Visit(key.IsConstant ? null : key.Reference);
                        Visit(value.IsConstant || value.Reference == previous ? null : value.Reference);
                        previous = value.Reference;
                    }
                    break;
                case LuaClosure closure:
                    bytes += ClosureBytes + (sizeof(long) * closure.Upvalues.Length);
                    Visit(closure.Prototype.Chunk);
                    Array.ForEach(closure.Upvalues, Visit);
                    break;
                case LazyString lazy:
                    bytes += LazyString.OwnBytes;
                    Visit(lazy.Left);
                    Visit(lazy.Right);
                    if (lazy.Source is not null)
                    {
                        parts.Add(lazy);
                    }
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
                        Compiler.Chunk chunk => chunk.CountedBytes,
                        _ => 0,
                    };
                    break;
            }
        }
        return bytes + MeasureSources(parts.Where(part => !seen.Contains(part.Source!)), bytes);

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

    /// <summary>Measures texts of which only parts are reachable. It frees those with many unused bytes.</summary>
    private long MeasureSources(IEnumerable<LazyString> parts, long otherBytes)
    {
        var bytes = 0L;
        foreach (var ofSource in parts.GroupBy(static part => (object)part.Source!, ReferenceEqualityComparer.Instance))
        {
            var (whole, used) = (((string)ofSource.Key!).Length, ofSource.Sum(static part => (long)part.Length));
            var isKept = used >= whole - (whole / 8);
            Require(otherBytes + (bytes += StringBytes + (isKept ? whole : used)));
            foreach (var part in ofSource)
            {
                lua.Work.Spend(isKept ? WorkBudget.LookupSteps : StepsOf(part.Length));
                if (!isKept)
                {
                    part.Detach();
                }
            }
        }
        return bytes;
    }
}

/// <summary>
/// Builds a string. It stays on the stack until its library function ends, so that its memory counts.
/// </summary>
internal readonly struct LuaText
{
    /// <summary>A longer addition is divided, because the builder would make it a large object.</summary>
    private const int PieceLengthMax = 8000;

    private readonly LuaState _lua;
    private readonly StringBuilder _builder = new();

    public LuaText(LuaState lua) => (_lua = lua).Push(LuaValue.OfUserData(_builder));

    public int Length => _builder.Length;

    public void Add(ReadOnlySpan<char> text)
    {
        for (; text.Length > PieceLengthMax; text = text[PieceLengthMax..])
        {
            Add(text[..PieceLengthMax]);
        }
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

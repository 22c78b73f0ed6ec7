using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Synod.Api.Redis.Collections;

namespace Synod.Api.Redis.Lua;

internal enum LuaKind
{
    Nil,
    False,
    True,
    Number,
    String,
    Table,
    Function,

    /// <summary><c>cjson.null</c>, and objects that a library keeps on the stack.</summary>
    UserData,
}

/// <summary>
/// A value of Lua. Each character of a string is one byte. A number is a double or an integer. All arithmetic
/// uses doubles. An integer only keeps the digits of a whole number above 2^53, such as a fencing token.
/// </summary>
internal readonly struct LuaValue
{
    /// <summary>With this bit, a string has its hash in the upper half.</summary>
    private const long ConstantBit = 0x100;

    /// <summary>Long strings are compared in blocks, because only a test for equality uses wide vectors.</summary>
    private const int ComparedLength = 2048;

    private static readonly object DoubleTag = new();
    private static readonly object IntegerTag = new();

    private readonly object? _reference;

    /// <summary>The bits of a number, or the kind of any other value.</summary>
    private readonly long _bits;

    private LuaValue(object? reference, long bits) => (_reference, _bits) = (reference, bits);

    public LuaKind Kind => IsNumber ? LuaKind.Number : (LuaKind)(byte)_bits;

    public bool IsNil => _reference is null && _bits == 0;

    /// <summary>Whether a condition with this value holds.</summary>
    public bool IsTrue => _reference is not null || _bits == (long)LuaKind.True;

    public bool IsNumber => _reference == DoubleTag || IsInteger;

    public bool IsInteger => _reference == IntegerTag;

    /// <summary>The value of a number.</summary>
    public double Number => IsInteger ? _bits : BitConverter.Int64BitsToDouble(_bits);

    /// <summary>The value of an integer.</summary>
    public long Integer => _bits;

    public string? String => _reference as string ?? (_reference as LazyString)?.Text;

    /// <summary>The length of a string, without the work of <see cref="LazyString.Text"/>.</summary>
    public int? Length => (_reference as string)?.Length ?? (_reference as LazyString)?.Length;

    /// <summary>Whether this is a string from the text of a script. It knows its hash, and takes no memory.</summary>
    public bool IsConstant => _reference is string && (_bits & ConstantBit) != 0;

    public LuaTable? Table => _reference as LuaTable;

    /// <summary>The string, table, function or user data; null for all other values.</summary>
    public object? Reference => IsNumber ? null : _reference;

    public string TypeName => Kind switch
    {
        LuaKind.Nil => "nil",
        LuaKind.False or LuaKind.True => "boolean",
        LuaKind.Number => "number",
        LuaKind.String => "string",
        LuaKind.Table => "table",
        LuaKind.Function => "function",
        _ => "userdata",
    };

    /// <summary>It differs between processes, so that a script cannot choose keys that collide.</summary>
    public int Hash => IsConstant ? (int)(_bits >> 32)
        : String is { } text ? text.GetHashCode(StringComparison.Ordinal)
        : !IsNumber ? RuntimeHelpers.GetHashCode(_reference)
        : HashOf(TryGetWhole(out var whole) ? whole : _bits);

    public static implicit operator LuaValue(double number) => new(DoubleTag, BitConverter.DoubleToInt64Bits(number));

    public static implicit operator LuaValue(long integer) => new(IntegerTag, integer);

    public static implicit operator LuaValue(bool truth) => new(null, (long)(truth ? LuaKind.True : LuaKind.False));

    /// <summary>The caller counts the memory of a new string; see <see cref="LuaMemory.Count(string)"/>.</summary>
    public static implicit operator LuaValue(string? text) => text is null ? default : new(text, (long)LuaKind.String);

    public static implicit operator LuaValue(LazyString text) => new(text, (long)LuaKind.String);

    public static implicit operator LuaValue(LuaTable? table) =>
        table is null ? default : new(table, (long)LuaKind.Table);

    public static implicit operator LuaValue(LuaFunction function) => new(function, (long)LuaKind.Function);

    public static LuaValue OfUserData(object data) => new(data, (long)LuaKind.UserData);

    /// <summary>Orders two strings, and counts the bytes that it has compared.</summary>
    public static int Compare(LuaState lua, string left, string right)
    {
        if (ReferenceEquals(left, right))
        {
            return 0;
        }
        var (common, length) = (0, Math.Min(left.Length, right.Length));
        while (length - common > ComparedLength && left[common] == right[common]
            && left.AsSpan(common, ComparedLength).SequenceEqual(right.AsSpan(common, ComparedLength)))
        {
            common += ComparedLength;
        }
        common += left.AsSpan(common).CommonPrefixLength(right.AsSpan(common));
        lua.Work.Spend(common / Changes.WorkBudget.ScannedBytesPerStep);
        return common < length ? left[common] - right[common] : left.Length - right.Length;
    }

    public LuaValue AsConstant() =>
        _reference is string ? new(_reference, ((long)Hash << 32) | ConstantBit | (long)LuaKind.String) : this;

    /// <summary>Whether this is a number without a fraction that fits an integer.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryGetWhole(out long whole)
    {
        var number = BitConverter.Int64BitsToDouble(_bits);
        whole = IsInteger ? _bits : (long)number;
        return IsInteger || (_reference == DoubleTag && whole == number && whole != long.MaxValue);
    }

    /// <summary>Equality without metamethods.</summary>
    public bool IsSame(LuaState lua, in LuaValue other) =>
        _reference == other._reference
            ? _reference == DoubleTag ? Number == other.Number : _bits == other._bits || _reference is string
        : Length is { } length ? length == other.Length && Compare(lua, String!, other.String!) == 0
        : TryGetWhole(out var whole) && other.TryGetWhole(out var otherWhole) && whole == otherWhole;

    private static int HashOf(long bits) =>
        BytesComparer.HashOf(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in bits)));
}

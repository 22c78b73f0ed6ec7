using System.Globalization;
using System.Runtime.CompilerServices;

namespace Synod.Primitives.Json;

/// <summary>The names that give the numbers of an enum their meaning. Typed states and stored objects use it.</summary>
internal sealed class EnumMembers
{
    /// <summary>Joins the names of one number where they are stored.</summary>
    public const char Separator = '|';

    private static readonly ConditionalWeakTable<Type, EnumMembers> s_known = [];

    private readonly SortedDictionary<Int128, string[]> _all;

    private EnumMembers(Type type)
    {
        IsFlags = type.IsDefined(typeof(FlagsAttribute), inherit: false);
        _all = new(Enum.GetValuesAsUnderlyingType(type).Cast<object>().Select(NumberOf).Zip(Enum.GetNames(type))
            .GroupBy(static member => member.First, static member => member.Second)
            .ToDictionary(static names => names.Key, static names => names.Order(StringComparer.Ordinal).ToArray()));
        Names = new(_all.Where(member => !PartsOf(member.Key).Skip(1).Any(_all.ContainsKey)).ToDictionary());
    }

    public bool IsFlags { get; }

    /// <summary>It omits combinations of named flags, because a member such as <c>All</c> grows with them.</summary>
    public SortedDictionary<Int128, string[]> Names { get; }

    public static EnumMembers Of(Type type) => s_known.GetValue(type, static each => new(each));

    public static Int128 NumberOf(object value) => (Int128)Convert.ToDecimal(value, CultureInfo.InvariantCulture);

    /// <summary>The numbers whose names give a value its meaning: its own, and those of its flags.</summary>
    public IEnumerable<Int128> PartsOf(Int128 value)
    {
        yield return value;
        for (var rest = IsFlags ? unchecked((ulong)value) : 0; rest != 0; rest &= rest - 1)
        {
            if ((rest & ~(rest - 1)) is var flag && flag != value)
            {
                yield return flag;
            }
        }
    }

    /// <summary>Whether a number has its stored meaning. It may have gained second names, or lost some.</summary>
    public bool Agrees(Int128 number, string[] stored) => _all.TryGetValue(number, out var names)
        && (names.AsSpan().SequenceEqual(stored) || names.All(stored.Contains) || stored.All(names.Contains));
}

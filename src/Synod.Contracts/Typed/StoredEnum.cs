using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>A value of an enum that the JSON has as a number.</summary>
/// <param name="Path">Its <see cref="JsonPlace.Path"/>.</param>
/// <param name="Type">The enum.</param>
/// <param name="Number">The number.</param>
internal readonly record struct StoredEnum(string Path, Type Type, Int128 Number)
{
    /// <summary>The distinct values. It omits those that an upgrade has set, because they are not stored.</summary>
    public static List<StoredEnum> AllOf(List<JsonPlace> places)
    {
        List<StoredEnum> all = [];
        foreach (var place in places)
        {
            if (place.Contract.Type.IsEnum && place.Node is JsonValue value && value.TryGetValue(out JsonElement parsed)
                && Int128.TryParse(parsed.GetRawText(), CultureInfo.InvariantCulture, out var number))
            {
                all.Add(new(place.Path, place.Contract.Type, number));
            }
        }
        return [.. all.Distinct()];
    }

    /// <summary>A checksum of the names that the values have now. It is never 0.</summary>
    public static uint ChecksumOf(IEnumerable<StoredEnum> values) => Math.Max(1, Crc32C.Of(Encoding.UTF8.GetBytes(
        string.Join(';', values.Select(static value => value.Describe()).Order(StringComparer.Ordinal)))));

    public IEnumerable<(Int128 Number, string Name)> Members() => Enum.GetValuesAsUnderlyingType(Type).Cast<object>()
        .Select(static number => (Int128)Convert.ToDecimal(number, CultureInfo.InvariantCulture))
        .Zip(Enum.GetNames(Type));

    /// <summary>Whether this value is the member with that number, or has it as a flag.</summary>
    public bool Has(Int128 member) => member == Number
        || (member != 0 && Int128.IsPow2(member) && (Number & member) != 0
            && Type.IsDefined(typeof(FlagsAttribute), inherit: false));

    private string Describe()
    {
        var self = this;
        return $"{Path}={string.Join(',', Members().Where(m => self.Has(m.Number)).Select(static m => m.Name))}";
    }
}

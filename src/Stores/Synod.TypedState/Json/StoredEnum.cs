using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.Paxos;
using Synod.Primitives.Json;

namespace Synod.TypedState.Json;

/// <summary>A value of an enum that the JSON has as a number.</summary>
/// <param name="Path">Its <see cref="JsonPlace.Path"/>.</param>
/// <param name="Type">The enum.</param>
/// <param name="Number">The number.</param>
internal readonly record struct StoredEnum(string Path, Type Type, Int128 Number)
{
    /// <summary>The distinct values.</summary>
    public static List<StoredEnum> AllOf(List<JsonPlace> places)
    {
        List<StoredEnum> all = [];
        foreach (var place in places)
        {
            if (place.Contract.Type.IsEnum && place.Node is JsonValue value && Int128.TryParse(
                value.TryGetValue(out JsonElement parsed) ? parsed.GetRawText() : value.ToJsonString(),
                CultureInfo.InvariantCulture, out var number))
            {
                all.Add(new(place.Path, place.Contract.Type, number));
            }
        }
        return all.Count > 1 ? [.. all.Distinct()] : all;
    }

    /// <summary>A checksum of the names that the values have now. It is never 0.</summary>
    public static uint ChecksumOf(IEnumerable<StoredEnum> values) => Math.Max(1, Crc32C.Of(Encoding.UTF8.GetBytes(
        string.Join(';', values.Select(static value => value.Describe()).Order(StringComparer.Ordinal)))));

    private string Describe()
    {
        var members = EnumMembers.Of(Type);
        var names = members.PartsOf(Number).SelectMany(part => members.Names.GetValueOrDefault(part, []));
        return $"{Path}={string.Join(',', names)}";
    }
}

using System.Text.Json.Serialization;

namespace Synod.TypedState.Versions;

/// <summary>What a type without the contract has read for an absent property. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Absence>))]
internal enum Absence
{
    /// <summary>Null or 0.</summary>
    Zero,

    /// <summary>The value of its initializer, or the default of its parameter.</summary>
    Initial,

    Refused,
}

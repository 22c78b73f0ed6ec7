using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>What a type reads if a row lacks a property. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Absence>))]
internal enum Absence
{
    /// <summary>Null or 0.</summary>
    Zero,

    /// <summary>The value of its initializer, or the default of its parameter.</summary>
    Initial,

    Refused,
}

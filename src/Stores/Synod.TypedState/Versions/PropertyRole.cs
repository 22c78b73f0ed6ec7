using System.Text.Json.Serialization;

namespace Synod.TypedState.Versions;

/// <summary>What a type does with the JSON of a property. The shapes of formats 7 and 8 have these names.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<PropertyRole>))]
internal enum PropertyRole
{
    /// <summary>The shapes of format 6 have no roles.</summary>
    Unknown,

    /// <summary>It is written and read.</summary>
    Stored,

    /// <summary>It is written, but not read, and has no field.</summary>
    Calculated,

    /// <summary>It is written, but not read. Only the constructor fills its field.</summary>
    GetOnly,

    /// <summary>It is read, but not written.</summary>
    SetOnly,

    /// <summary>It is neither written nor read, as if the type lacked it.</summary>
    Ignored,
}

using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Objects.Client.Records;

/// <summary>One calculated property in the JSON of one struct. A read skips its stored value.</summary>
internal sealed class SkippedValue(CalculatingObject owner, JsonPropertyInfo property)
{
    public CalculatingObject Owner => owner;

    public JsonPropertyInfo Property => property;

    /// <summary>Null if the struct lacks the property.</summary>
    public string? Json =>
        Members.TryGetPropertyValue(property.Name, out var value) ? value?.ToJsonString() ?? "null" : null;

    /// <summary>Whether the type would write something else.</summary>
    public bool Differs => !JsonNode.DeepEquals(Members[property.Name], owner.Rewritten[property.Name]);

    /// <summary>Whether it differs and can be data, so that a change must keep it.</summary>
    public bool IsShadowed { get; set; }

    private JsonObject Members => owner.Place.Node.AsObject();

    /// <summary>Replaces the calculated result if the stored value is shadowed.</summary>
    public void Inherit(SkippedValue origin)
    {
        if (origin.IsShadowed)
        {
            IsShadowed = true;
            Members[property.Name] = JsonNode.Parse(origin.Json!);
        }
    }

    public override string ToString() => $"{owner.Place.Contract.Type.Name}.{property.Name}";
}

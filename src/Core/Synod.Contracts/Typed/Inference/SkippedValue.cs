using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>One calculated or ignored property in the JSON of one object.</summary>
internal sealed class SkippedValue(CalculatingObject owner, JsonPropertyInfo property)
{
    public CalculatingObject Owner => owner;

    public JsonPropertyInfo Property => property;

    public string Name => owner.Place.StoredNameOf(property) ?? property.Name;

    /// <summary>Null if the object lacks the property.</summary>
    public string? Json => Members.TryGetPropertyValue(Name, out var value) ? value?.ToJsonString() ?? "null" : null;

    /// <summary>Whether the type would write something else.</summary>
    public bool Differs => property.Get is null
        ? Json is not null
        : !JsonNode.DeepEquals(Members[Name], owner.Rewritten[property.Name]);

    /// <summary>Whether it differs and can be data, so that a change must keep it.</summary>
    public bool IsShadowed { get; set; }

    /// <summary>Whether a read passes the value to a setter, which then discards it.</summary>
    public bool HasSetter => property.Set is not null;

    /// <summary>Whether it can be an earlier result of the same code. See <see cref="VaryingProperty"/>.</summary>
    public bool Varies => VaryingProperty.MayReplace(property, owner.Place.Contract, Members[Name]);

    private JsonObject Members => owner.Place.Node.AsObject();

    /// <summary>False if the setter would use the value, and so undo the change of the object.</summary>
    public bool CanTake(SkippedValue origin) =>
        origin.IsShadowed && (!HasSetter || owner.Place.ReadsAlikeWith(Name, origin.Json));

    /// <param name="json">Null removes the property.</param>
    public void Keep(string? json)
    {
        IsShadowed = true;
        JsonPlace.Set(Members, Name, json);
    }

    public override string ToString() => $"{Members.GetPath()}.{Name}";
}

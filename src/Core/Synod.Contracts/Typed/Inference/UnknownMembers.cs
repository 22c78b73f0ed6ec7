using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>The properties of a stored object that its present type lacks or ignores.</summary>
/// <param name="Place">The object, without them.</param>
/// <param name="Members">The properties.</param>
internal sealed record UnknownMembers(JsonPlace Place, JsonObject Members)
{
    /// <summary>Takes them out of an object; null if it has none.</summary>
    public static UnknownMembers? TakeFrom(JsonPlace place)
    {
        if (place is not { Contract: { Kind: JsonTypeInfoKind.Object } contract, Node: JsonObject stored }
            || contract.Options.ReferenceHandler == ReferenceHandler.Preserve)
        {
            return null;
        }
        var isIgnored = PropertyModel.AllOf(contract).ToLookup(
            static model => model.Role == PropertyRole.Ignored, model => place.StoredNameOf(model.Property));
        // Extension data takes all other properties, but not an ignored one.
        List<string?> known = contract.Properties.Any(static property => property.IsExtensionData)
            ? [.. stored.Select(static member => member.Key).Except(isIgnored[true])]
            : [.. isIgnored[false]];
        if (place.Declared.PolymorphismOptions is { TypeDiscriminatorPropertyName: var discriminator } subtypes)
        {
            if (stored.ContainsKey(discriminator) && subtypes.DerivedTypes.All(s => s.DerivedType != contract.Type))
            {
                return null; // The subtype is unknown, so the read must fail.
            }
            known.Add(discriminator);
        }
        JsonObject members = [];
        foreach (var (name, value) in stored.Where(member => !known.Contains(member.Key)).ToList())
        {
            stored.Remove(name);
            members.Add(name, value);
        }
        return members.Count == 0 ? null : new(place, members);
    }

    /// <summary>Takes them out of an object, and returns those that are data; null if none is.</summary>
    public static UnknownMembers? TakeDataFrom(JsonPlace place, IWriters? writers)
    {
        var taken = TakeFrom(place);
        foreach (var (name, value) in taken?.Members.ToList() ?? [])
        {
            if (writers?.HaveData($"{place.Path}.{name}", value is null) == false)
            {
                taken!.Members.Remove(name);
            }
        }
        return taken is { Members.Count: > 0 } ? taken : null;
    }

    public void PutBack()
    {
        foreach (var (name, value) in Members)
        {
            Place.Node[name] = value?.DeepClone();
        }
    }

    /// <summary>
    /// An object with an unknown property that also lacks a known one looks like a rename. The new name would get its
    /// default in place of the stored value. Call this before defaults are added.
    /// </summary>
    /// <returns>The reason to refuse the object, or null.</returns>
    public string? RenameProblem(IWriters? writers) => (
        from absent in Place.Contract.Properties
        where !absent.IsExtensionData && Place.StoredNameOf(absent) is null
        let role = PropertyModel.Of(absent, Place.Contract).Role
        from unknown in Members
        where !PropertyRemoval.IsHidden(unknown.Key)
        where role == PropertyRole.Stored || (role is PropertyRole.Calculated or PropertyRole.GetOnly
            && writers is { AreDescribed: true } && writers.Store($"{Place.Path}.{unknown.Key}"))
        where Place.Contract.Properties.All(ignored => ignored.Name != unknown.Key)
        where writers?.TellApart($"{Place.Path}.{unknown.Key}", $"{Place.Path}.{absent.Name}") != true
        select $"It has {Place.Path}.{unknown.Key} and lacks {Place.Path}.{absent.Name}. A renamed property needs "
            + $"{RowUpgrade.RenamerIn(Place.Path)}, and a removed one "
            + $"{RowUpgrade.RemoverOf($"{Place.Path}.{unknown.Key}")}.").FirstOrDefault();
}

using System.Text.Json.Nodes;
using Synod.TypedState.Contract;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Exports;

/// <summary>A property in the JSON of a row that the present type does not store.</summary>
/// <param name="Owner">Its object.</param>
/// <param name="OwnerPath">The <see cref="RowPath"/> of that.</param>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
internal sealed record LooseProperty(JsonObject Owner, string OwnerPath, string Name, JsonNode? Value)
{
    public string Path => $"{OwnerPath}.{Name}";

    public static List<LooseProperty> AllIn(JsonNode? value, Layout layout) =>
    [
        .. from each in layout.ObjectsIn(value)
           from name in each.UnknownNames
           select new LooseProperty(each.Members, each.Layout.Shape.Path, name, each.Members[name]),
    ];
}

using System.Text.Json.Nodes;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Versions;

/// <summary>
/// A <see cref="RowUpgrade.Remove"/>. Until all members have it, the value only gets a name that no type has. It then
/// travels like the property of a newer version, and the downgrade gives it its name back.
/// </summary>
internal sealed class PropertyRemoval(string path, JsonNode? standIn) : TwoWayUpgrade
{
    public const string Suffix = " (removed)";

    public override UpgradeShape Shape { get; } = new(true, Removed: path, StandIn: standIn?.ToJsonString());

    public static bool IsHidden(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    public override JsonNode Upgrade(JsonNode row) => ChangeOwners(row, static (owner, name) => owner.Remove(name));

    public JsonNode Hide(JsonNode row) => ChangeOwners(row, static (owner, name) =>
    {
        if (owner.TryGetPropertyValue(name, out var value))
        {
            owner.Remove(name);
            owner[name + Suffix] = value;
        }
    });

    public override JsonNode Downgrade(JsonNode row) => ChangeOwners(row, (owner, name) =>
    {
        if (owner.TryGetPropertyValue(name + Suffix, out var value))
        {
            owner.Remove(name + Suffix);
            owner.TryAdd(name, value);
        }
        else if (Shape.StandIn is { } json)
        {
            owner.TryAdd(name, JsonNode.Parse(json));
        }
    });
}

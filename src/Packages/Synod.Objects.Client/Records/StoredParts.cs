using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>Reads a part of a record and writes it again, to show what its present type changes.</summary>
internal static class StoredParts
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> s_tolerant = [];

    public static JsonNode? Rewrite(this JsonPlace place) =>
        JsonSerializer.SerializeToNode(place.Read(), place.Declared);

    /// <summary>The part can have unknown properties, or lack parameters.</summary>
    public static JsonNode RewriteKnown(this JsonPlace place)
    {
        var contract = s_tolerant.GetValue(place.Declared.Options, Tolerant).GetTypeInfo(place.Declared.Type);
        return JsonSerializer.SerializeToNode(place.Node.Deserialize(contract), contract)!;
    }

    private static JsonSerializerOptions Tolerant(JsonSerializerOptions options)
    {
        JsonSerializerOptions tolerant = new(options)
        {
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
            RespectRequiredConstructorParameters = false,
        };
        tolerant.MakeReadOnly(); // Otherwise they would create a contract at each call.
        return tolerant;
    }
}

using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Primitives.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Json;

/// <summary>The JSON of rows and kept answers, which another version of their type may have written.</summary>
internal sealed class StoredJson(StateJson plain, JsonSerializerContext context, JsonSerializerOptions options)
{
    private readonly ConditionalWeakTable<Type, StrongBox<bool>> _hasEnums = [];

    public JsonNode? Parse(byte[] json) => JsonNode.Parse(json, null, new() { MaxDepth = options.MaxDepth });

    public List<StoredEnum> EnumsOf(byte[] json, Type type) => HasEnums(type)
        ? StoredEnum.AllOf(JsonPlace.AllOf(Parse(json), plain.ContractOf(type), HasEnums))
        : [];

    public bool HasEnums(Type type) =>
        _hasEnums.GetOrAdd(type, static (each, self) => new(self.FindsEnum(each, [])), this).Value;

    /// <summary>It asks the context, because the options would refuse types that a converter hides.</summary>
    private bool FindsEnum(Type type, List<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (seen.Contains(type))
        {
            return false;
        }
        seen.Add(type);
        return type.IsEnum || (context.GetTypeInfo(type) is { } contract
            && TypeShapes.InnerTypesOf(contract).Any(inner => FindsEnum(inner, seen)));
    }
}

using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>One place in the JSON of a type.</summary>
/// <param name="Path">Its <see cref="JsonPlace.Path"/>.</param>
/// <param name="Type">What it holds. It names no class of the application, because those may be renamed.</param>
/// <param name="IsRequired">Whether a value without it cannot be read.</param>
/// <param name="Members">For an enum, each number with its names.</param>
internal sealed record ValueShape(string Path, string Type, bool IsRequired = false, string[]? Members = null)
{
    public const string Object = "object";
    public const string Subtype = "subtype";
    public const string TextEnum = "enum as text";
}

/// <summary>Describes the types of a context. It asks the context, because the options refuse some types.</summary>
internal sealed class TypeShapes(JsonSerializerContext context)
{
    /// <summary>Types that contain each other can have very many paths.</summary>
    private const int PathsMax = 1024;

    private readonly ConditionalWeakTable<Type, Described> _known = [];

    public ValueShape[] Of(Type type) => Describe(type).Values;

    public uint ChecksumOf(Type type) => Describe(type).Checksum;

    private static string[] MembersOf(Type type) =>
    [
        .. EnumMembers.Of(type).Names.Select(static member => string.Create(
            CultureInfo.InvariantCulture, $"{member.Key}={string.Join(EnumMembers.Separator, member.Value)}")),
    ];

    private static string KindOf(JsonTypeInfo contract) => contract switch
    {
        _ when !JsonPlace.IsBuiltIn(contract.Converter) => "converted",
        { Kind: JsonTypeInfoKind.Object } => ValueShape.Object,
        { Kind: JsonTypeInfoKind.Enumerable } => "list",
        { Kind: JsonTypeInfoKind.Dictionary } => "dictionary",
        { Type.IsEnum: true } => Enum.GetValuesAsUnderlyingType(contract.Type) is { Length: > 0 } numbers
            && JsonSerializer.Serialize(Enum.ToObject(contract.Type, numbers.GetValue(0)!), contract) is ['"', ..]
                ? ValueShape.TextEnum
                : "enum",
        _ => contract.Type.Name,
    };

    private Described Describe(Type type) => _known.GetOrAdd(
        type,
        static (each, self) =>
        {
            List<ValueShape> values = [];
            self.Add(values, "$", each, null, []);
            return new([.. values], Crc32C.Of(ShapeJson.RowOf(values.ToArray()).Json));
        },
        this);

    private void Add(List<ValueShape> all, string path, Type type, JsonPropertyInfo? property, Type[] outer)
    {
        if (all.Count >= PathsMax)
        {
            return;
        }
        var plain = Nullable.GetUnderlyingType(type) ?? type;
        var isConverted = !JsonPlace.IsBuiltIn(property?.CustomConverter);
        var contract = isConverted ? null : context.GetTypeInfo(plain);
        var kind = isConverted ? "converted"
            : plain.IsEnum && property?.CustomConverter is not null ? ValueShape.TextEnum
            : contract is null ? plain.Name
            : KindOf(contract);
        all.Add(new(
            path, plain == type ? kind : kind + "?",
            property is not null && !ChangedProperties.IsNullIfAbsent(property) && (property.IsRequired
                || property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false }),
            plain.IsEnum ? MembersOf(plain) : null));
        if (contract is not null && !outer.Contains(plain))
        {
            AddParts(all, path, contract, [.. outer, plain]);
        }
    }

    private void AddParts(List<ValueShape> all, string path, JsonTypeInfo contract, Type[] outer)
    {
        foreach (var property in contract.Properties.Where(static each => each.Get != null && !each.IsExtensionData))
        {
            Add(all, $"{path}.{property.Name}", property.PropertyType, property, outer);
        }
        if (contract.ElementType is { } element)
        {
            Add(all, path + "[]", element, null, outer);
        }
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            if (!outer.Contains(derived.DerivedType) && context.GetTypeInfo(derived.DerivedType) is { } own)
            {
                all.Add(new(FormattableString.Invariant($"{path}({derived.TypeDiscriminator})"), ValueShape.Subtype));
                AddParts(all, all[^1].Path, own, [.. outer, derived.DerivedType]);
            }
        }
    }

    private sealed record Described(ValueShape[] Values, uint Checksum);
}

using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Describes the types of a context. It asks the context, because the options refuse some types.</summary>
internal sealed class TypeShapes(JsonSerializerContext context, StateJson json)
{
    /// <summary>Types that contain each other can have very many paths.</summary>
    public const int PathsMax = 1024;

    public const string Set = "set";
    public const string SortedSet = "sorted set";

    private readonly ConditionalWeakTable<Type, Described> _known = [];

    public ValueShape[] Of(Type type) => Describe(type).Values;

    public uint ChecksumOf(Type type) => Describe(type).Checksum;

    /// <summary>Whether the type, or one inside it, calculates or ignores a property.</summary>
    public bool SkipsProperties(Type type) => Describe(type).SkipsProperties;

    /// <summary>The checksum that the release 0.3.0 has for the type. Kept answers name their command by it.</summary>
    public uint OutlineChecksumOf(Type type) => Describe(type).OutlineChecksum;

    /// <summary>What the release 0.3.0 stores of a shape.</summary>
    public static ValueShape[] OutlineOf(IEnumerable<ValueShape> values) =>
    [
        .. values.Where(static value => value.Role != PropertyRole.SetOnly)
            .Select(static value => new ValueShape(value.Path, value.Type, value.IsRequired, value.Members)),
    ];

    /// <summary>The kind of a collection that can drop or reorder the items of a list; otherwise null.</summary>
    public static string? OrderOf(Type? collection) => collection?.Name.Split('`')[0] switch
    {
        null => null,
        "HashSet" or "ISet" or "IReadOnlySet" or "ImmutableHashSet" or "IImmutableSet" => Set,
        "SortedSet" or "ImmutableSortedSet" => SortedSet,
        "Stack" or "ConcurrentStack" or "ImmutableStack" or "IImmutableStack" => "stack",
        _ => OrderOf(collection!.BaseType),
    };

    /// <summary>The types of its properties, items and subtypes.</summary>
    public static IEnumerable<Type> InnerTypesOf(JsonTypeInfo contract) =>
        contract.Properties.Select(static property => property.PropertyType).Append(contract.ElementType)
            .Concat(contract.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType) ?? [])
            .OfType<Type>();

    private static uint ChecksumOf(IEnumerable<ValueShape> values) => Crc32C.Of(ShapeJson.RowOf(values.ToArray()).Json);

    public static string DetailOfRecursion(int depth) => FormattableString.Invariant($"the type at depth {depth}");

    public static string? DetailOf(JsonTypeInfo? contract, JsonNumberHandling numbers) => contract switch
    {
        { Kind: JsonTypeInfoKind.Enumerable } => OrderOf(contract.Type),
        { KeyType: { IsEnum: true } key } => ValueShape.EnumKeys + string.Join(", ", Enum.GetNames(key)),
        { KeyType: { } key } => key.Namespace == nameof(System) ? ValueShape.PlainKeys + key.Name : "converted keys",
        { Kind: JsonTypeInfoKind.Object } when contract.Options.ReferenceHandler == ReferenceHandler.Preserve =>
            ValueShape.WithReferences,
        { PolymorphismOptions: { } subtypes } => ValueShape.SubtypesIn + subtypes.TypeDiscriminatorPropertyName,
        not null when IndexedProperty.IsNumber(contract.Type) && numbers.HasFlag(JsonNumberHandling.WriteAsString) =>
            "in quotes",
        _ => null,
    };

    public static string[] MembersOf(Type type) =>
    [
        .. EnumMembers.Of(type).Names.Select(static member => string.Create(
            CultureInfo.InvariantCulture, $"{member.Key}={string.Join(EnumMembers.Separator, member.Value)}")),
    ];

    public static string KindOf(JsonTypeInfo contract) => contract switch
    {
        _ when !JsonPlace.IsBuiltIn(contract.Converter) => ValueShape.Converted,
        { Kind: JsonTypeInfoKind.Object } => ValueShape.Object,
        { Kind: JsonTypeInfoKind.Enumerable } => ValueShape.List,
        { Kind: JsonTypeInfoKind.Dictionary } => ValueShape.Map,
        { Type.IsEnum: true } => Enum.GetValuesAsUnderlyingType(contract.Type) is { Length: > 0 } numbers
            && JsonSerializer.Serialize(Enum.ToObject(contract.Type, numbers.GetValue(0)!), contract) is ['"', ..]
                ? ValueShape.TextEnum
                : ValueShape.NumberEnum,
        _ => contract.Type.Name,
    };

    private Described Describe(Type type) => _known.GetOrAdd(type, static (each, self) => self.Walk(each), this);

    private Described Walk(Type type)
    {
        if (json.HasContract)
        {
            var plain = json.PlainTypeOf(type);
            return new(plain.Values, plain.Checksum, plain.Checksum, SkipsProperties: false);
        }
        var inferred = new InferredShapes(context);
        var values = inferred.Of(type);
        return new(values, ChecksumOf(values), ChecksumOf(OutlineOf(values)), inferred.Skips(type, []));
    }

    private sealed record Described(ValueShape[] Values, uint Checksum, uint OutlineChecksum, bool SkipsProperties);
}

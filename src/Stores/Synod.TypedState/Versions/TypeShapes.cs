using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Primitives.Json;
using Synod.TypedState.Indexes;

namespace Synod.TypedState.Versions;

/// <summary>The words with which a <see cref="ValueShape"/> describes a type. They are stored.</summary>
internal static class TypeShapes
{
    /// <summary>Types that contain each other can have very many paths.</summary>
    public const int PathsMax = 1024;

    public const string Set = "set";
    public const string SortedSet = "sorted set";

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

    public static string DetailOfRecursion(int depth) => FormattableString.Invariant($"the type at depth {depth}");

    public static string? DetailOf(JsonTypeInfo? contract, JsonNumberHandling numbers) => contract switch
    {
        { Kind: JsonTypeInfoKind.Enumerable } => OrderOf(contract.Type),
        { KeyType: { IsEnum: true } key } => ValueShape.EnumKeys + string.Join(", ", Enum.GetNames(key)),
        { KeyType: { } key } => key.Namespace == nameof(System) ? ValueShape.PlainKeys + key.Name : "converted keys",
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
}

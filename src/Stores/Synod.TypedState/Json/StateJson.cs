using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Tables;

namespace Synod.TypedState.Json;

/// <summary>JSON for a typed state. It refuses what System.Text.Json would lose in silence.</summary>
internal sealed partial class StateJson
{
    public const BindingFlags DeclaredFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public const string TrimmedMembers = "A field in use stays, and KeepFields.targets keeps it visible.";

    private static readonly ConditionalWeakTable<JsonSerializerContext, StateJson> s_known = [];

    private readonly ConditionalWeakTable<Type, TypedId> _ids = [];
    private readonly ConditionalWeakTable<Type, PlainType> _plainTypes = [];
    private readonly JsonSerializerContext _context;

    private StateJson(JsonSerializerContext context)
    {
        _context = context;
        var types = JsonTypeInfoResolver.Combine(context, Basics.Default);
        Options = new JsonSerializerOptions(context.Options)
        {
            TypeInfoResolver = types.WithAddedModifier(PlainData.Adjust).WithAddedModifier(Guard)
                .WithAddedModifier(ExactValues.Adjust),
            // A command or an answer need not be plain data. It would lose such a property in silence.
            UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
            RespectRequiredConstructorParameters = true,
            Converters = { new ExactValues.Text() },
        };
        Commands = new(Options, types);
        Options.DefaultIgnoreCondition = JsonIgnoreCondition.Never;
        Options.PropertyNameCaseInsensitive = false;
        ExactValues.AddTo(Options);
        Options.MakeReadOnly();
        Stored = new StoredJson(this, context, Options);
    }

    /// <summary>Knows no type of an application.</summary>
    public static JsonSerializerContext BasicContext => Basics.Default;

    public JsonSerializerOptions Options { get; }

    public CommandIdentity Commands { get; }

    public StoredJson Stored { get; }

    public static StateJson Of(JsonSerializerContext context) => s_known.GetValue(context, static each => new(each));

    /// <summary>The name of a field in the source, also if the compiler has generated the field.</summary>
    public static string NameOf(FieldInfo field) => field.Name is ['<', .. var rest] ? rest.Split('>')[0] : field.Name;

    public static bool Stores(JsonPropertyInfo property, FieldInfo field) => NameOf(field).TrimStart('_').Equals(
        ((property.AttributeProvider as MemberInfo)?.Name ?? property.Name).TrimStart('_'),
        StringComparison.OrdinalIgnoreCase);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmedMembers)]
    public static FieldInfo? FieldOf(JsonPropertyInfo property) =>
        property.DeclaringType.GetFields(DeclaredFields).FirstOrDefault(each => Stores(property, each));

    public JsonTypeInfo ContractOf(Type type) => Options.TryGetTypeInfo(type, out var contract)
        ? contract
        : throw new StateFormatException(AdviceForUnlisted(type));

    public string AdviceForUnlisted(Type type) =>
        $"Add [JsonSerializable(typeof({SourceNameOf(type)}))] to {_context.GetType().Name}.";

    /// <summary>The contract as the application has declared it; null if its context lacks the type.</summary>
    public JsonTypeInfo? DeclarationOf(Type type) => _context.GetTypeInfo(type) ?? Basics.Default.GetTypeInfo(type);

    public PlainType PlainTypeOf(Type type) => _plainTypes.GetOrAdd(type, static (each, self) => new(each, self), this);

    /// <exception cref="StateFormatException">The type is no id.</exception>
    public TypedId IdOf(Type type) => _ids.GetOrAdd(type, static (each, self) => new(self.ContractOf(each)), this);

    public byte[] Write(object? value, Type type)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, ContractOf(type));
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or ArgumentException)
        {
            throw new StateFormatException($"{type.Name} cannot be written as JSON: {e.Message}", e);
        }
    }

    public object? Read(ReadOnlySpan<byte> json, Type type, object? what = null, string remedy = "")
    {
        try
        {
            return JsonSerializer.Deserialize(json, ContractOf(type));
        }
        catch (Exception e) when (e is JsonException or NotSupportedException)
        {
            throw new StateFormatException(
                $"{type.Name} cannot be read from {what ?? "its own JSON"}: {e.Message}{remedy}", e);
        }
    }

    /// <summary>Returns the JSON if a value that is read from it has the same content.</summary>
    public byte[] Verified(byte[] json, Type type)
    {
        var again = Write(Read(json, type), type);
        if (again.AsSpan().SequenceEqual(json))
        {
            return json;
        }
        var (written, read) = (JsonNode.Parse(json), JsonNode.Parse(again));
        // A set can list its items in another order.
        return JsonNode.DeepEquals(written, read) || CanonicalOf(json, type).SequenceEqual(CanonicalOf(again, type))
            ? json
            : throw RoundTrip.Refusal(ContractOf(type), written, read);
    }

    /// <inheritdoc cref="CanonicalJson"/>
    public byte[] CanonicalOf(byte[] json, Type type) => CanonicalJson.Of(json, ContractOf(type));

    public static string SourceNameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(SourceNameOf))}>"
        : type.Name;

    private static void Guard(JsonTypeInfo contract)
    {
        var type = contract.Type;
        if (type == typeof(object))
        {
            throw new StateFormatException("A value of the type object would be read as a JsonElement. Name its type.");
        }
        if (contract.Kind == JsonTypeInfoKind.None || Nullable.GetUnderlyingType(type) is not null)
        {
            return;
        }
        RefuseUnstoredFields(contract);
        if (type.IsValueType || type.IsArray)
        {
            return;
        }
        var own = contract.OnSerializing;
        contract.OnSerializing = value =>
        {
            own?.Invoke(value);
            if (contract.Kind != JsonTypeInfoKind.Object)
            {
                StoredComparers.RefuseOwn(value);
                RefuseFieldsOfCollection(value.GetType());
            }
            else if (value.GetType() != type)
            {
                throw new StateFormatException(
                    $"A {value.GetType().Name} would be read as a {type.Name}. Add [JsonDerivedType].");
            }
        };
        // Without a discriminator, a derived type is written but read as its base.
        var derived = contract.PolymorphismOptions?.DerivedTypes ?? [];
        if (derived.Any(each => each.TypeDiscriminator is null && each.DerivedType != type))
        {
            throw new StateFormatException($"Each [JsonDerivedType] of {type.Name} needs a discriminator.");
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmedMembers)]
    public static void RefuseUnstoredFields(JsonTypeInfo contract)
    {
        var isObject = contract.Kind == JsonTypeInfoKind.Object;
        for (var type = contract.Type; type is not null && (isObject || !IsOfRuntime(type)); type = type.BaseType)
        {
            foreach (var field in type.GetFields(DeclaredFields))
            {
                if (type != typeof(OpenRecord) && !contract.Properties.Any(property => Stores(property, field)))
                {
                    throw new StateFormatException(
                        $"{contract.Type.Name}.{NameOf(field)} would not be stored: make it a public property.");
                }
            }
        }
    }

    /// <summary>The compiler's classes for collection expressions and iterators have nothing but the items.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmedMembers)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmedMembers)]
    private static void RefuseFieldsOfCollection(Type collection)
    {
        for (var type = collection; !IsOfRuntime(type) && type.Name[0] != '<'; type = type.BaseType!)
        {
            if (type.GetFields(DeclaredFields) is [var field, ..])
            {
                throw new StateFormatException(
                    $"A {collection.Name} would lose {NameOf(field)}. Copy its items into a collection of .NET.");
            }
        }
    }

    public static bool IsOfRuntime(Type type) => type.IsArray || type.Namespace?.Split('.')[0] == nameof(System);

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(bool))]
    [JsonSerializable(typeof(int))]
    [JsonSerializable(typeof(long))]
    [JsonSerializable(typeof(double))]
    [JsonSerializable(typeof(decimal))]
    [JsonSerializable(typeof(string))]
    [JsonSerializable(typeof(OrderedDictionary<string, JsonElement>))]
    private sealed partial class Basics : JsonSerializerContext;
}

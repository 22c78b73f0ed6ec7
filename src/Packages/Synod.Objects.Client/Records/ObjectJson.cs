using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Objects.Client.Sessions;
using Synod.Primitives.Json;

namespace Synod.Objects.Client.Records;

/// <summary>
/// Converts the state of objects to JSON and back: all properties that are stored, and public fields.
/// </summary>
internal static class ObjectJson
{
    private static readonly JsonSerializerOptions Options = new()
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new EnumNames.Converters() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver
        {
            Modifiers = { RenamedProperties.StoreAll, IncludeState, UnknownProperties.Include },
        },
    };

    /// <summary>Returns the properties of an object.</summary>
    /// <param name="value">The object.</param>
    /// <param name="references">Gets the references.</param>
    public static byte[] Write(object value, ReferenceList references) => references.Enums.AppendTo(
        Serialize(value, references), references.Unknown.Select(static unknown => unknown.Source.Enums));

    /// <summary>Returns the properties and the references of an object, including those that its class lacks.</summary>
    /// <param name="value">The object.</param>
    /// <param name="read">The references with which its record was read; null for a new object.</param>
    /// <param name="adopt">Takes the referenced objects into the transaction.</param>
    public static (byte[] Json, ReferenceList References) Rewrite(
        object value, ReferenceList? read, Func<Tracked, Tracked> adopt)
    {
        var references = new ReferenceList([], adopt);
        var json = Write(value, references);
        if (references.Unknown.Any(unknown => unknown.Source == read) && read!.Unread.Any())
        {
            references = read.AroundUnread(adopt);
            json = Write(value, references);
        }
        return (json, references);
    }

    /// <summary>Creates an object.</summary>
    /// <param name="json">Its properties.</param>
    /// <param name="type">Its class, or the class of the reference to it.</param>
    /// <param name="references">The references in the properties.</param>
    /// <exception cref="ObjectStoreException">The properties do not fit the class.</exception>
    public static object Read(ReadOnlyMemory<byte> json, Type type, ReferenceList references)
    {
        references.Enums.Read(json.Span);
        try
        {
            var value = references.Use(() => JsonSerializer.Deserialize(json.Span, ContractOf(type), Options))!;
            if (!GivesAgain(value, json.Span))
            {
                references.HasOtherForm = true;
                // The check reads parts again. Their unknown properties must not count as those of the record.
                new ReferenceList(references.All, static each => each) { ChecksTypes = true }.Use(() =>
                {
                    CheckHolds(ContractOf(type), JsonNode.Parse(json.Span));
                    return JsonSerializer.Deserialize(json.Span, ContractOf(type), Options);
                });
            }
            return value;
        }
        catch (JsonException e)
        {
            // The error for a missing required property lacks the remedy for a rename.
            var problem = RenamedProperties.ProblemIn(PartsOf(ContractOf(type), JsonNode.Parse(json.Span)));
            throw new ObjectStoreException($"A stored object does not fit the class {type}: {problem ?? e.Message}", e);
        }
    }

    /// <summary>Makes sure that a type holds all of a stored value.</summary>
    /// <exception cref="JsonException">It would round a number, drop an item, or miss a property.</exception>
    public static void CheckHolds(Type type, JsonNode? stored)
    {
        var parts = PartsOf(type, stored);
        if (RenamedProperties.ProblemIn(parts) is { } problem)
        {
            throw new JsonException(problem);
        }
        parts.ForEach(NarrowedTypes.Check);
    }

    public static List<JsonPlace> PartsOf(Type type, JsonNode? stored) =>
        JsonPlace.AllOf(stored, Options.GetTypeInfo(type));

    /// <summary>Gives a written object other properties. The names of its enums stay at the end.</summary>
    public static byte[] Replace(ReadOnlySpan<byte> written, JsonNode properties) =>
    [
        .. JsonSerializer.SerializeToUtf8Bytes(properties, Options),
        .. written[written.TrimEnd(EnumNames.Digits).Length..],
    ];

    /// <summary>Makes sure that an object will be read as the same class.</summary>
    /// <exception cref="ArgumentException">
    /// The class of the reference does not know the class of the object.
    /// </exception>
    public static void CheckReference(Type reference, Type value)
    {
        if (reference != value && !ContractOf(reference).GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false)
            .Any(derived => derived.DerivedType == value))
        {
            throw new ArgumentException(
                $"{reference} needs [JsonDerivedType(typeof({value.Name}), \"a name\")], because a reference to it leads to a "
                + $"{value.Name}.");
        }
    }

    private static byte[] Serialize(object value, ReferenceList references)
    {
        references.IsWritten = true;
        return references.Use(() => JsonSerializer.SerializeToUtf8Bytes(value, ContractOf(value.GetType()), Options));
    }

    /// <summary>An object that gives the stored JSON again has lost nothing. This saves the slow comparison.</summary>
    private static bool GivesAgain(object value, ReadOnlySpan<byte> json)
    {
        try
        {
            return json.TrimEnd(EnumNames.Digits).SequenceEqual(Serialize(value, new([], static each => each)));
        }
#pragma warning disable CA1031 // An object that cannot be written may still be read. A commit reports the exception.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }
    }

    /// <summary>Returns the first class of a hierarchy that names its derived classes, or the class itself.</summary>
    public static Type ContractOf(Type type)
    {
        var contract = type;
        for (var each = type; each is not null; each = each.BaseType)
        {
            contract = each.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false) ? each : contract;
        }
        return contract;
    }

    /// <summary>
    /// Stores properties without a public setter, too, if they have a field. Others are calculated, so they are not
    /// stored. A struct still writes those, because its stored values have them, and it can keep no unknown property.
    /// </summary>
    private static void IncludeState(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }
        foreach (var property in type.Properties.ToList())
        {
            if (property is not { Set: null, AssociatedParameter: null, AttributeProvider: PropertyInfo info })
            {
                continue;
            }
            if (info.GetSetMethod(nonPublic: true) is not null)
            {
                property.Set = info.SetValue;
            }
            else if (FieldOf(info) is { } field)
            {
                property.Set = field.SetValue;
            }
            else if (type.Type.IsValueType)
            {
                continue;
            }
            else if (property is { Get: not null, IsExtensionData: false })
            {
                type.Properties.Remove(property); // Another version of the class can store a value under its name.
            }
            else
            {
                property.ShouldSerialize = static (_, _) => false;
            }
        }
    }

    private static FieldInfo? FieldOf(PropertyInfo property) =>
        property.DeclaringType!.GetField(
            $"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)
            is { } field && field.IsDefined(typeof(CompilerGeneratedAttribute)) ? field : null;
}

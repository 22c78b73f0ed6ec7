using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Objects.Client.Records;

/// <summary>
/// The stored properties of one value that its class lacks. They are written back with the same instance. Otherwise an
/// older program would delete what a newer one has stored.
/// </summary>
/// <param name="owner">The class of the value.</param>
/// <param name="values">The properties; empty if the class keeps them in its own extension data.</param>
internal sealed class UnknownProperties(Type owner, Dictionary<string, JsonElement> values)
{
    private static readonly ConditionalWeakTable<object, UnknownProperties> All = [];

    /// <summary>The references of the record that had the properties. A number in them can be a place there.</summary>
    public ReferenceList Source { get; } = ReferenceList.Current;

    private Dictionary<string, JsonElement> Values => values;

    /// <summary>A struct or a record is changed by copying it, and the copy lacks these properties.</summary>
    private bool IsChangedByCopy => values.Count > 0 && (owner.IsValueType || owner.GetMethod("<Clone>$") is not null);

    /// <summary>The name of a derived class must come first, but these properties are written last.</summary>
    private bool HasTypeName => values.ContainsKey("$type");

    /// <summary>Makes the serializer collect and write the unknown properties of a class.</summary>
    public static void Include(JsonTypeInfo type)
    {
        if (type.Kind != JsonTypeInfoKind.Object || type.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow)
        {
            return;
        }
        if (type.Properties.FirstOrDefault(static property => property.IsExtensionData) is { } own)
        {
            if (own.Get is { } get)
            {
                own.Get = value =>
                {
                    var rest = get(value);
                    if (!ReferenceList.Current.IsWritten || (rest is IEnumerable all && all.Cast<object>().Any()))
                    {
                        Note(All.GetValue(value, _ => new(type.Type, [])));
                    }
                    return rest;
                };
            }
            return;
        }
        var added = type.CreateJsonPropertyInfo(typeof(Dictionary<string, JsonElement>), "<unknown>");
        added.IsExtensionData = true;
        added.Get = static value => All.TryGetValue(value, out var unknown) ? Note(unknown).Values : null;
        added.Set = (value, values) =>
            All.AddOrUpdate(value, Note(new(type.Type, (Dictionary<string, JsonElement>)values!)));
        type.Properties.Add(added);
    }

    /// <summary>Refuses a change of a record that would lose or damage unknown properties.</summary>
    /// <param name="read">The references with which the record was read; null for a new one.</param>
    /// <param name="written">The references with which it was written.</param>
    /// <exception cref="ObjectStoreException">The properties cannot be kept.</exception>
    public static void CheckKept(ReferenceList? read, ReferenceList written)
    {
        var lost = read?.Unknown.Except(written.Unknown).FirstOrDefault(static each => each.IsChangedByCopy)
            ?? written.Unknown.FirstOrDefault(
                each => each.HasTypeName || (each.Source != read && each.Source.Unread.Any()));
        if (lost is not null)
        {
            throw lost.Refusal();
        }
    }

    /// <summary>Refuses a transaction that seems to replace a stored record by a copy of it.</summary>
    /// <param name="dropped">The loaded objects to which the transaction removes references.</param>
    /// <param name="added">Its new objects.</param>
    /// <exception cref="ObjectStoreException">A copy would lack unknown properties.</exception>
    public static void CheckNotCopied(IEnumerable<object> dropped, IEnumerable<object> added)
    {
        foreach (var old in dropped)
        {
            if (All.TryGetValue(old, out var unknown) && unknown.IsChangedByCopy
                && added.Any(each => each.GetType() == old.GetType()))
            {
                throw unknown.Refusal();
            }
        }
    }

    private static UnknownProperties Note(UnknownProperties unknown)
    {
        ReferenceList.Current.Note(unknown);
        return unknown;
    }

    private ObjectStoreException Refusal() => new(
        $"The change would lose stored properties that {owner} lacks: {string.Join(", ", values.Keys)}. Update this "
        + "program. To remove such a property, declare it with [JsonIgnore].");
}

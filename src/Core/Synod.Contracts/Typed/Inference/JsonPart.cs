using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>An object inside a value, with the JSON that it has written.</summary>
/// <param name="Value">The object.</param>
/// <param name="Json">Its JSON.</param>
/// <param name="Contract">Its contract.</param>
/// <param name="IsInSet">Whether a collection around it can have another order at the next read.</param>
internal sealed record JsonPart(object Value, JsonObject Json, JsonTypeInfo Contract, bool IsInSet)
{
    /// <summary>
    /// The instances of its texts by property; null for one that any object can have. A copy by <c>with</c> shares
    /// those that it does not change.
    /// </summary>
    public string?[] Texts => field ??=
    [
        .. Contract.Properties.Where(static property => property.PropertyType == typeof(string))
            .Select(property => property.Get?.Invoke(Value) is string { Length: > 0 } text
                && !ReferenceEquals(string.IsInterned(text), text) ? text : null),
    ];

    /// <param name="value">A value.</param>
    /// <param name="json">What it has written.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="options">Have the contracts.</param>
    /// <param name="isInSet">See <see cref="IsInSet"/>.</param>
    public static IEnumerable<JsonPart> AllIn(
        object? value, JsonNode? json, Type type, JsonSerializerOptions options, bool isInSet = false)
    {
        if (value is null || json is null or JsonValue
            || !options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract))
        {
            return [];
        }
        if (contract.Kind == JsonTypeInfoKind.Object && json is JsonObject members)
        {
            contract = contract.PolymorphismOptions is null ? contract : options.GetTypeInfo(value.GetType());
            return contract.Properties
                .Where(static p => p is { Get: not null, IsExtensionData: false, CustomConverter: null })
                .SelectMany(p => AllIn(p.Get!(value), members[p.Name], p.PropertyType, options, isInSet))
                .Prepend(new(value, members, contract, isInSet));
        }
        var items = (contract.Kind, value, json) switch
        {
            (JsonTypeInfoKind.Dictionary, IDictionary entries, JsonObject written) =>
                entries.Values.Cast<object?>().Zip(written.Select(static entry => entry.Value)),
            (JsonTypeInfoKind.Enumerable, IEnumerable list, JsonArray written) => list.Cast<object?>().Zip(written),
            _ => [],
        };
        var areInSet = isInSet || !(value is IDictionary || (value is IList && !IsSet(value)));
        return items.SelectMany(item => AllIn(item.First, item.Second, contract.ElementType!, options, areInSet));

        static bool IsSet(object list) => list.GetType().Name.Contains("Set", StringComparison.Ordinal);
    }
}

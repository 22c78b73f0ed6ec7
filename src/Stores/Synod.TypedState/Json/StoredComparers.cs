using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Json;

/// <summary>JSON has no comparer, so a collection returns with that of its type. That must change nothing.</summary>
internal static class StoredComparers
{
    private const string Remedy = "Use a Dictionary or a HashSet, and sort it when you read. Or derive a class whose "
        + "constructor passes StringComparer.Ordinal.";

    public static bool IsSorted(Type? collection) => collection is not null && (IsSorted(collection.BaseType)
        || (StateJson.IsOfRuntime(collection) && collection.Name.Contains("Sorted", StringComparison.Ordinal)));

    public static bool SortsTexts(JsonTypeInfo contract) =>
        (contract.KeyType ?? contract.ElementType) == typeof(string) && IsSorted(contract.Type);

    /// <exception cref="StateFormatException">The comparer tells other items apart than the usual one.</exception>
    public static void RefuseOwn(object collection)
    {
        var comparer = Of(collection);
        if (comparer is StringComparer
            ? comparer != StringComparer.Ordinal
            : comparer is not null && (!StateJson.IsOfRuntime(comparer.GetType()) || IsSpecial(comparer.GetType())))
        {
            throw new StateFormatException(
                $"The comparer of a {collection.GetType().Name} would not be stored. Normalize the keys instead.");
        }
    }

    /// <summary>The usual order of texts is that of the culture, in which two different texts can be equal.</summary>
    public static void RefuseOtherOrder(JsonTypeInfo contract)
    {
        if (!SortsTexts(contract))
        {
            return;
        }
        var readsOrdinal = contract.CreateObject?.Invoke() is { } empty && IsOrdinal(empty);
        var own = contract.OnSerializing;
        contract.OnSerializing = value =>
        {
            own?.Invoke(value);
            if (IsOrdinal(value) != readsOrdinal)
            {
                throw new StateFormatException(
                    $"A {StateJson.SourceNameOf(contract.Type)} would be read with another comparer. {Remedy}");
            }
        };
    }

    /// <summary>The writer can have had another culture, or a release that took any ordinal comparer.</summary>
    /// <param name="key">The row.</param>
    /// <param name="stored">Its JSON.</param>
    /// <param name="read">The JSON of its object.</param>
    public static void RequireAllItems(RowKey key, byte[] stored, byte[] read)
    {
        if (TokensIn(read) < TokensIn(stored))
        {
            throw new StateFormatException(
                $"{key} cannot be read, because a sorted collection would merge texts that this culture takes for "
                + $"equal. {Remedy}");
        }
    }

    private static bool IsOrdinal(object collection) => Of(collection) == StringComparer.Ordinal;

    private static bool IsSpecial(Type comparer) =>
        comparer.Name is "ComparisonComparer`1" or "DelegateEqualityComparer`1" or nameof(ReferenceEqualityComparer);

    private static int TokensIn(byte[] json)
    {
        var reader = RowText.ReaderOf(json);
        var count = 0;
        while (reader.Read())
        {
            count++;
        }
        return count;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "HostedState.Adopt keeps the properties.")]
    private static object? Of(object collection)
    {
        var type = collection.GetType();
        return (type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer"))?.GetValue(collection);
    }
}

using System.Text.Json.Serialization;
using Synod.Objects.Client.Collections;

namespace Synod.Objects.Client.Indexes;

/// <summary>A key of an index: several objects can have the same value.</summary>
/// <param name="Value">The value of the property.</param>
/// <param name="Id">The id of the object in the set.</param>
internal readonly record struct IndexKey<T>(
    [property: JsonPropertyName("p")] T Value, [property: JsonPropertyName("i")] long Id)
    : IComparable<IndexKey<T>>, IOrderedKey
{
    /// <inheritdoc/>
    public int CompareTo(IndexKey<T> other)
    {
        var order = KeyOrder<T>.Comparer.Compare(Value, other.Value);
        return order != 0 ? order : Id.CompareTo(other.Id);
    }
}

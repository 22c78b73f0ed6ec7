using System.Collections.Concurrent;
using System.Reflection;
using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Indexes;

/// <summary>How a property with the attribute <see cref="IndexedAttribute"/> is found in indexes.</summary>
internal abstract class PropertyIndex(PropertyInfo property)
{
    private static readonly ConcurrentDictionary<Type, Dictionary<string, PropertyIndex>> All = new();

    /// <summary>The type of the keys.</summary>
    public Type KeyType => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    /// <summary>Returns the indexed properties of a class by their names.</summary>
    public static IReadOnlyDictionary<string, PropertyIndex> Of(Type type) => All.GetOrAdd(type, static type => type
        .GetProperties()
        .Where(static property => property.IsDefined(typeof(IndexedAttribute), inherit: true))
        .ToDictionary(
            static property => property.Name,
            static property => (PropertyIndex)Activator.CreateInstance(
                typeof(PropertyIndex<>).MakeGenericType(
                    Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType),
                property)!));

    /// <summary>Returns the present values of the indexed properties of an object.</summary>
    public static Dictionary<string, object?> KeysOf(object value) =>
        Of(value.GetType()).ToDictionary(static pair => pair.Key, pair => pair.Value.KeyOf(value));

    /// <summary>Creates an empty index.</summary>
    public abstract Tracked Create();

    /// <summary>Adds an object.</summary>
    public abstract Task AddAsync(
        Tracked index, object key, long id, Tracked member, CancellationToken cancellationToken);

    /// <summary>Removes an object.</summary>
    public abstract Task RemoveAsync(Tracked index, object key, long id, CancellationToken cancellationToken);

    /// <summary>Returns the objects between two values, both included; null is no limit.</summary>
    public abstract IAsyncEnumerable<IReadOnlyList<Tracked>> FindAsync(
        Tracked index, object? from, object? to, CancellationToken cancellationToken);

    private object? KeyOf(object value) => property.GetValue(value);
}

/// <inheritdoc/>
internal sealed class PropertyIndex<TKey>(PropertyInfo property) : PropertyIndex(property)
{
    /// <inheritdoc/>
    public override Tracked Create() => Tree<IndexKey<TKey>, Tracked>.CreateRoot();

    /// <inheritdoc/>
    public override Task AddAsync(
        Tracked index, object key, long id, Tracked member, CancellationToken cancellationToken) =>
        new Tree<IndexKey<TKey>, Tracked>(index).SetAsync(new((TKey)key, id), member, cancellationToken);

    /// <inheritdoc/>
    public override Task RemoveAsync(Tracked index, object key, long id, CancellationToken cancellationToken) =>
        new Tree<IndexKey<TKey>, Tracked>(index).RemoveAsync(new((TKey)key, id), cancellationToken);

    /// <inheritdoc/>
    public override IAsyncEnumerable<IReadOnlyList<Tracked>> FindAsync(
        Tracked index, object? from, object? to, CancellationToken cancellationToken) =>
        new Tree<IndexKey<TKey>, Tracked>(index).ScanAsync(
            from is null ? default : (true, new IndexKey<TKey>((TKey)from, long.MinValue)),
            to is null ? default : (true, new IndexKey<TKey>((TKey)to, long.MaxValue)),
            cancellationToken)
                .Select(static part => (IReadOnlyList<Tracked>)[.. part.Select(static entry => entry.Value)]);
}

using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Records;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client;

/// <summary>
/// A sorted dictionary of any size. Only the parts that are used are loaded. Transactions that use different keys
/// can run at the same time. Values that are objects of classes are stored by themselves; other values are stored in
/// the map.
/// </summary>
/// <typeparam name="TKey">
/// A text, a number, a time, a <see cref="Guid"/> or an enum. Texts are compared character by character.
/// </typeparam>
/// <typeparam name="TValue">The values.</typeparam>
[StoredReference]
public sealed class PersistentMap<TKey, TValue>
    : IAsyncEnumerable<KeyValuePair<TKey, TValue>>, IStoredReference<PersistentMap<TKey, TValue>>
    where TKey : notnull
{
    private readonly Tracked _root;
    private readonly Tree<TKey, StoredValue<TValue>> _tree;

    /// <summary>Creates an empty map.</summary>
    public PersistentMap()
        : this(Tree<TKey, StoredValue<TValue>>.CreateRoot())
    {
    }

    private PersistentMap(Tracked root) => (_root, _tree) = (root, new(root));

    Tracked IStoredReference<PersistentMap<TKey, TValue>>.Target => _root;

    /// <summary>
    /// Returns the value of a key; the default value, such as null, if the map does not contain the key.
    /// </summary>
    public async Task<TValue?> GetAsync(TKey key, CancellationToken cancellationToken = default)
    {
        var (isFound, value) = await _tree.FindAsync(key, cancellationToken).ConfigureAwait(false);
        return isFound ? await value.LoadAsync(cancellationToken).ConfigureAwait(false) : default;
    }

    /// <summary>Whether the map contains a key.</summary>
    public async Task<bool> ContainsKeyAsync(TKey key, CancellationToken cancellationToken = default) =>
        (await _tree.FindAsync(key, cancellationToken).ConfigureAwait(false)).IsFound;

    /// <summary>Adds a value, or replaces the one with the same key.</summary>
    public Task SetAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        _tree.SetAsync(key, new(value), cancellationToken);

    /// <summary>Removes a key.</summary>
    /// <returns>Whether the map has contained it.</returns>
    public Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) =>
        _tree.RemoveAsync(key, cancellationToken);

    /// <summary>Returns the entries from one key up to another one, both included, in their order.</summary>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> Range(
        TKey from, TKey to, CancellationToken cancellationToken = default) =>
        LoadAsync((true, from), (true, to), cancellationToken);

    /// <summary>Returns the entries from a key on, in their order.</summary>
    public IAsyncEnumerable<KeyValuePair<TKey, TValue>> From(
        TKey from, CancellationToken cancellationToken = default) =>
        LoadAsync((true, from), default, cancellationToken);

    /// <summary>Counts the entries. This loads all keys, but not the values.</summary>
    public async Task<long> CountAsync(CancellationToken cancellationToken = default)
    {
        var count = 0L;
        await foreach (var part in _tree.ScanAsync(default, default, cancellationToken).ConfigureAwait(false))
        {
            count += part.Count;
        }
        return count;
    }

    /// <summary>Returns all entries in the order of their keys.</summary>
    public IAsyncEnumerator<KeyValuePair<TKey, TValue>> GetAsyncEnumerator(
        CancellationToken cancellationToken = default) =>
        LoadAsync(default, default, cancellationToken).GetAsyncEnumerator(cancellationToken);

    static PersistentMap<TKey, TValue> IStoredReference<PersistentMap<TKey, TValue>>.To(Tracked target) => new(target);

    private IAsyncEnumerable<KeyValuePair<TKey, TValue>> LoadAsync(
        (bool, TKey?) from, (bool, TKey?) to, CancellationToken cancellationToken) =>
        _tree.ScanAsync(from, to, cancellationToken).LoadAsync(
            async entry => KeyValuePair.Create(
                entry.Key, await entry.Value.LoadAsync(cancellationToken).ConfigureAwait(false)),
            cancellationToken);
}

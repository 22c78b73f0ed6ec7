using System.Diagnostics.CodeAnalysis;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Contracts.Typed;

/// <summary>
/// The values of a <see cref="ContractState"/> by key, in the ordinal order of the keys. A command may also change
/// a value in place, and may change the table while it enumerates it.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a table of a state, and cannot be created alone.")]
public sealed class Table<T> : RowSequence<KeyValuePair<string, T>>, IReadOnlyDictionary<string, T>, IDeclaration
    where T : notnull
{
    private readonly UnitOfWork _work;
    private readonly RowFormat _format;

    internal Table(UnitOfWork work, RowFormat format) => (_work, _format) = (work, format);

    /// <inheritdoc/>
    public override int Count => Range(null, null).Count;

    /// <summary>The keys, in their order.</summary>
    public RowSequence<string> Keys => Range(null, null).Keys;

    /// <summary>The values, in the order of their keys.</summary>
    public RowSequence<T> Values => Range(null, null).Values;

    IEnumerable<string> IReadOnlyDictionary<string, T>.Keys => Keys;

    IEnumerable<T> IReadOnlyDictionary<string, T>.Values => Values;

    RowFormat IDeclaration.Format => _format;

    /// <summary>The value of a key.</summary>
    /// <exception cref="KeyNotFoundException">The key has no value to get.</exception>
    public T this[string key]
    {
        get => TryGetValue(key, out var value)
            ? value
            : throw new KeyNotFoundException($"{_format.Table} has no key {key}.");
        set => _work.Set(KeyOf(key), value, _format);
    }

    /// <inheritdoc/>
    public bool ContainsKey(string key) => _work.Contains(KeyOf(key));

    /// <inheritdoc/>
    public bool TryGetValue(string key, [MaybeNullWhen(false)] out T value) =>
        _work.TryGet(KeyOf(key), _format, out value);

    /// <summary>Adds a value; false if the key has one.</summary>
    public bool TryAdd(string key, T value)
    {
        if (ContainsKey(key))
        {
            return false;
        }
        this[key] = value;
        return true;
    }

    /// <summary>Removes a key; false if it has no value.</summary>
    public bool Remove(string key) => _work.Remove(KeyOf(key));

    /// <summary>Removes a key and returns its value; false if it has none.</summary>
    public bool Remove(string key, [MaybeNullWhen(false)] out T value) => TryGetValue(key, out value) && Remove(key);

    /// <summary>The rows from one key up to another one.</summary>
    /// <param name="from">The first key; null for the beginning.</param>
    /// <param name="to">The key before which the range ends; null for the end.</param>
    public RowRange<T> Range(string? from, string? to) => new(_work, _format, new(_format.Table, null, from, to));

    /// <summary>The rows whose keys begin with a text.</summary>
    public RowRange<T> WithPrefix(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return Range(prefix, RowSpan.After(prefix));
    }

    /// <summary>An index. Return it from a property of the state, so that the cluster builds it at the start.</summary>
    /// <param name="property">The <c>nameof</c> a property of the rows, or a path like <c>"Address.City"</c>.</param>
    /// <param name="further">Properties that order the rows with equal values in the earlier ones.</param>
    public TableIndex<T> Index(string property, params string[] further) =>
        new(_work, _format, IndexKind.Plain, [property, .. further]);

    /// <summary>
    /// An index in which no two rows have the same values, unless one of these is null. A command that would break
    /// this throws a <see cref="UniqueIndexException"/>, also on a version of the application that lacks the index.
    /// </summary>
    /// <inheritdoc cref="Index" path="/param"/>
    public TableIndex<T> UniqueIndex(string property, params string[] further) =>
        new(_work, _format, IndexKind.Unique, [property, .. further]);

    /// <summary>
    /// An index on a <see cref="DateTimeOffset"/>. A row is removed soon after the clocks of a majority have passed
    /// its time. A row with null stays.
    /// </summary>
    /// <param name="property">The <c>nameof</c> that property.</param>
    public TableIndex<T> ExpiryIndex(string property) => new(_work, _format, IndexKind.Expiry, [property]);

    internal override IEnumerable<KeyValuePair<string, T>> Items(bool isReversed) =>
        Range(null, null).Items(isReversed);

    private RowKey KeyOf(string key) => new(_format.Table, key ?? throw new ArgumentNullException(nameof(key)));
}

/// <summary>A single value of a <see cref="ContractState"/>.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class Cell<T> : IDeclaration
    where T : notnull
{
    private readonly UnitOfWork _work;
    private readonly RowKey _key;
    private readonly T _initial;
    private readonly RowFormat _format;

    internal Cell(UnitOfWork work, RowFormat format, T initial) =>
        (_work, _key, _initial, _format) = (work, new(format.Table, format.Part!), initial, format);

    RowFormat IDeclaration.Format => _format;

    /// <summary>The value. A command may also change it in place.</summary>
    public T Value
    {
        get => _work.TryGet<T>(_key, _format, out var value) ? value : _work.Assume(_key, _initial, _format);
        set => _work.Set(_key, value, _format);
    }

    /// <summary>Removes the stored value, so that the cell has its initial one.</summary>
    public void Reset() => _work.Remove(_key);
}

using System.Diagnostics.CodeAnalysis;
using Synod.TypedState.Commands;
using Synod.TypedState.Tables;

namespace Synod.Contracts.Typed;

/// <summary>A <see cref="Table{T}"/> whose keys are ids. Integers have their numeric order.</summary>
/// <typeparam name="TKey">An integer, a Guid, or a type such as <c>record struct OrderId(long Value)</c>.</typeparam>
/// <typeparam name="T">The type of the values.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a table of a state, and cannot be created alone.")]
public sealed class Table<TKey, T> : RowSequence<KeyValuePair<TKey, T>>, IReadOnlyDictionary<TKey, T>, IDeclaration
    where TKey : notnull
    where T : notnull
{
    private readonly RowFormat _format;

    internal Table(UnitOfWork work, RowFormat format)
    {
        _format = format;
        ByText = new(work, format);
    }

    /// <summary>The same table with the stored texts of its keys, for ranges and watches.</summary>
    public Table<T> ByText { get; }

    /// <summary>The number of rows.</summary>
    public override int Count => ByText.Count;

    /// <summary>The keys, in their order.</summary>
    public RowSequence<TKey> Keys => ByText.Keys.Map(KeyOf);

    /// <summary>The values, in the order of their keys.</summary>
    public RowSequence<T> Values => ByText.Values;

    IEnumerable<TKey> IReadOnlyDictionary<TKey, T>.Keys => Keys;

    IEnumerable<T> IReadOnlyDictionary<TKey, T>.Values => Values;

    RowFormat IDeclaration.Format => _format;

    private TypedId Id => field ??= _format.Id!();

    /// <inheritdoc cref="Table{T}.this"/>
    public T this[TKey key]
    {
        get => ByText[TextOf(key)];
        set => ByText[TextOf(key)] = value;
    }

    /// <summary>Whether a row has this key.</summary>
    public bool ContainsKey(TKey key) => ByText.ContainsKey(TextOf(key));

    /// <summary>Reads a row. Returns false if no row has this key.</summary>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out T value) => ByText.TryGetValue(TextOf(key), out value);

    /// <inheritdoc cref="Table{T}.TryAdd"/>
    public bool TryAdd(TKey key, T value) => ByText.TryAdd(TextOf(key), value);

    /// <inheritdoc cref="Table{T}.Remove(string)"/>
    public bool Remove(TKey key) => ByText.Remove(TextOf(key));

    /// <inheritdoc cref="Table{T}.Remove(string, out T)"/>
    public bool Remove(TKey key, [MaybeNullWhen(false)] out T value) => ByText.Remove(TextOf(key), out value);

    /// <summary>The rows from one key up to before another one.</summary>
    public RowRange<T> Range(TKey from, TKey to) => ByText.Range(TextOf(from), TextOf(to));

    /// <inheritdoc cref="Table{T}.Index"/>
    public TableIndex<T> Index(string property, params string[] further) => ByText.Index(property, further);

    /// <inheritdoc cref="Table{T}.UniqueIndex"/>
    public TableIndex<T> UniqueIndex(string property, params string[] further) => ByText.UniqueIndex(property, further);

    /// <inheritdoc cref="Table{T}.ExpiryIndex"/>
    public TableIndex<T> ExpiryIndex(string property) => ByText.ExpiryIndex(property);

    /// <summary>The text under which a key is stored.</summary>
    public string TextOf(TKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Id.TextOf(key);
    }

    /// <summary>The key for a text from a range, an index or a watch.</summary>
    /// <exception cref="StateFormatException">No key has this text.</exception>
    public TKey KeyOf(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return (TKey)(Id.IdOf(text) ?? throw Id.Refusal(new(_format.Table, text)));
    }

    internal override IEnumerable<KeyValuePair<TKey, T>> Items(bool isReversed) =>
        ByText.Items(isReversed).Select(row => KeyValuePair.Create(KeyOf(row.Key), row.Value));
}

using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;

namespace Synod.Contracts.Typed;

/// <summary>
/// The rows as one command or read sees them. Its objects are its own copies, so it is undone by discarding it.
/// </summary>
internal sealed class UnitOfWork(Rows rows, StateJson json, bool isReadOnly)
{
    /// <summary>An object that the command has, and may change in place.</summary>
    /// <param name="Value">The object.</param>
    /// <param name="Type">The type of its table.</param>
    /// <param name="Upgrades">The version of its format.</param>
    /// <param name="Before">Its JSON when the command got it; null if the command has set it.</param>
    private sealed record Held(object Value, Type Type, int Upgrades, byte[]? Before);

    /// <summary>Null for a removed row.</summary>
    private readonly SortedDictionary<RowKey, Held?> _held = [];

    private Rows _rows = rows;
    private bool _isClosed;

    public SortedSet<RowKey> Reads { get; } = [];

    /// <summary>Whether the command depends on the absence of keys that it has not named.</summary>
    public bool HasScanned { get; private set; }

    private EnumNames Enums => field ??= new(Depend);

    public ImmutableSortedDictionary<string, Row> Scan(string table)
    {
        CheckOpen();
        HasScanned = true;
        return _rows.Of(table);
    }

    public Row? Find(RowKey key)
    {
        CheckOpen();
        return Depend(key);
    }

    public bool TryGet<T>(RowKey key, Func<JsonNode, JsonNode>[] upgrades, [MaybeNullWhen(false)] out T value)
        where T : notnull
    {
        var row = Find(key);
        if (_held.GetValueOrDefault(key) is { } held)
        {
            value = (T)held.Value;
            return true;
        }
        value = row is null
            ? default
            : Hold(key, (T)Read(key, Known(key, row, upgrades), typeof(T), upgrades), upgrades);
        return row is not null;
    }

    /// <summary>Gives an absent row a value, which is stored only if the command changes it.</summary>
    public T Assume<T>(RowKey key, T initial, Func<JsonNode, JsonNode>[] upgrades)
        where T : notnull => Hold(key, (T)json.Read(json.Write(initial, typeof(T)), typeof(T))!, upgrades);

    public void Set<T>(RowKey key, T value, Func<JsonNode, JsonNode>[] upgrades)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(value);
        if (FindToChange(key) is { } old)
        {
            Known(key, old, upgrades);
        }
        _held[key] = new Held(value, typeof(T), upgrades.Length, null);
        _rows = _rows.With(key, new Row([], (uint)upgrades.Length)); // It lists the key. Close writes the value.
    }

    public bool Remove(RowKey key)
    {
        if (FindToChange(key) is null)
        {
            return false;
        }
        _held[key] = null;
        _rows = _rows.With(key, null);
        return true;
    }

    /// <summary>Ends the command. A later use of its tables would not be checked for conflicts, so it throws.</summary>
    public void Close() => _isClosed = true;

    /// <summary>The changed rows; null for a removed one.</summary>
    /// <exception cref="StateFormatException">A value does not survive JSON.</exception>
    public IEnumerable<(RowKey Key, Row? Row)> Changes()
    {
        foreach (var (key, held) in _held)
        {
            if (held is null)
            {
                yield return (key, null);
            }
            else if (json.Write(held.Value, held.Type) is var bytes && !bytes.AsSpan().SequenceEqual(held.Before))
            {
                var row = new Row(json.Stored.Verified(held.Value, bytes, held.Type), (uint)held.Upgrades);
                json.Stored.EnumsOf(bytes, held.Type, row.Upgrades).ForEach(value => Enums.Add(key, value));
                yield return (key, row);
            }
        }
        foreach (var change in Enums.Changes)
        {
            yield return change;
        }
    }

    private static Row Known(RowKey key, Row row, Func<JsonNode, JsonNode>[] upgrades) =>
        row.Upgrades <= upgrades.Length ? row : throw new StateFormatException(
            $"A newer version of the application has written {key}. This instance needs its upgrades.");

    private Row? Depend(RowKey key)
    {
        if (!isReadOnly && !HasScanned)
        {
            _ = key.Bytes; // An invalid key must fail this command, and not the whole transaction.
            Reads.Add(key);
        }
        return _rows.Find(key);
    }

    private object Read(RowKey key, Row row, Type type, Func<JsonNode, JsonNode>[] upgrades)
    {
        var (value, enums) = json.Stored.Read(
            row, type, upgrades, key.ToString(),
            " Either a newer version of the application has written it, or the changed type needs an upgrade.");
        foreach (var each in enums)
        {
            Enums.Check(key, each);
            if (!isReadOnly && each.Upgrades == upgrades.Length)
            {
                Enums.Add(key, each);
            }
        }
        return value!;
    }

    private T Hold<T>(RowKey key, T value, Func<JsonNode, JsonNode>[] upgrades)
        where T : notnull
    {
        if (!isReadOnly)
        {
            _held[key] = new Held(value, typeof(T), upgrades.Length, json.Write(value, typeof(T)));
        }
        return value;
    }

    private Row? FindToChange(RowKey key) =>
        isReadOnly ? throw new InvalidOperationException($"A read cannot change {key}; use a command.") : Find(key);

    private void CheckOpen()
    {
        if (_isClosed)
        {
            throw new InvalidOperationException(
                "A table was used after Apply had returned. Answer with a copy: ToList().");
        }
    }
}

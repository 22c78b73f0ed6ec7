using System.Diagnostics.CodeAnalysis;
using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Commands;

/// <summary>
/// The rows as one command or read sees them. Its objects are its own copies, so it is undone by discarding it.
/// </summary>
internal sealed class UnitOfWork
{
    private readonly Rows _rows;
    private readonly ContractState _machine;

    private readonly RowCodec _codec;

    /// <summary>Null in a read.</summary>
    private readonly HeldRows? _held;
    private bool _isClosed;

    public UnitOfWork(Rows rows, ContractState machine, bool isReadOnly)
    {
        _rows = rows;
        _machine = machine;
        _codec = new RowCodec(rows, Json);
        _held = isReadOnly ? null : new HeldRows(rows, Json, _codec, Depend);
    }

    /// <summary>The state before the command. A use of it makes the command depend on nothing.</summary>
    public Rows Rows => _rows;

    public ContractState Machine => _machine;

    public HeldRows? Held => _held;

    public StateJson Json => _machine.Json;

    public StateSchema Schema => _machine.Schema;

    /// <summary>The rows on which the command depends. A key can repeat.</summary>
    public List<RowKey> Reads => field ??= [];

    /// <summary>The ranges on which the command depends, with the rows that they lack.</summary>
    public List<RowSpan> Spans => field ??= [];

    /// <summary>The indexes that this command has checked. Once is enough, because its rows stay.</summary>
    private List<DeclaredIndex> UsableIndexes => field ??= [];

    /// <summary>The tree of a span, with the changes of the command so far.</summary>
    /// <exception cref="StateFormatException">The index cannot be used.</exception>
    public RowTree Scan(RowSpan span, DeclaredIndex? index = null)
    {
        CheckOpen();
        if (_held is null)
        {
            return index?.EntriesIn(_rows) ?? _rows.Of(span.Table);
        }
        var isFirstUse = index is not null && !UsableIndexes.Contains(index);
        if (isFirstUse)
        {
            index!.EntriesIn(_rows);
            UsableIndexes.Add(index);
        }
        Spans.Add(span);
        if (isFirstUse)
        {
            // A misfit that another version writes meanwhile can belong to the range, although its entry is outside.
            Spans.Add(new(index!.MayGetMisfits(_rows) ? span.Table : RowKey.Instances));
        }
        return _held.Present(span.Table, index).Of(span)!;
    }

    /// <summary>A row as it was before the command.</summary>
    public Row? Find(RowKey key)
    {
        CheckOpen();
        return Depend(key);
    }

    public bool Contains(RowKey key) => Find(key) is var row && (_held?.Has(key) ?? row is not null);

    public bool TryGet<T>(RowKey key, RowFormat format, [MaybeNullWhen(false)] out T value) =>
        TryGet(key, Find(key), format, out value);

    /// <summary>Like the other one, for a row that <see cref="Scan"/> has found.</summary>
    public bool TryGet<T>(RowKey key, Row? row, RowFormat format, [MaybeNullWhen(false)] out T value)
    {
        CheckOpen();
        var found = _held?.Has(key) is not null ? _held.ValueOf(key)
            : row is null ? null
            : _held is null ? _codec.ValueOf(key, row, format)
            : _held.Load(key, format, row);
        value = found is null ? default : (T)found;
        return found is not null;
    }

    /// <summary>Gives an absent row a value, which is stored only if the command changes it.</summary>
    public T Assume<T>(RowKey key, T initial, RowFormat format)
    {
        var copy = _machine.Json.Read(_machine.Json.Write(initial, typeof(T)), typeof(T));
        return (T)(_held is null ? copy : _held.Hold(key, format, copy))!;
    }

    public void Set(RowKey key, object value, RowFormat format)
    {
        ArgumentNullException.ThrowIfNull(value);
        Changing(key).Set(key, value, format, Find(key));
    }

    public bool Remove(RowKey key)
    {
        var held = Changing(key);
        if (!Contains(key))
        {
            return false;
        }
        held.Remove(key);
        return true;
    }

    /// <summary>Writes one of Synod's own rows; null removes it. The command does not see the change.</summary>
    public void Put(RowKey key, Row? row) => Changing(key).OwnRows.Add((key, row));

    /// <summary>Ends the command. A later use of its tables would not be checked for conflicts, so it throws.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Runs a command and closes this unit. A removed row is null among the changes.</summary>
    /// <exception cref="StateFormatException">A value breaks its type, or a member could not read it.</exception>
    public (object? Answer, List<(RowKey Key, Row? Row)> Changes) Run(Func<UnitOfWork, object?> command)
    {
        object? answer;
        try
        {
            answer = command(this);
        }
        finally
        {
            Close();
        }
        return (answer, _held!.Changes());
    }

    private Row? Depend(RowKey key)
    {
        if (_held is not null && (Reads is not [.., var last] || last != key))
        {
            _ = key.Bytes; // An invalid key must fail this command, and not the whole transaction.
            Reads.Add(key);
        }
        return _rows.Find(key);
    }

    private HeldRows Changing(RowKey key) =>
        _held ?? throw new InvalidOperationException($"A read cannot change {key}; use a command.");

    private void CheckOpen()
    {
        if (_isClosed)
        {
            throw new InvalidOperationException(
                "A table was used after Apply had returned. Answer with a copy: ToList().");
        }
    }
}

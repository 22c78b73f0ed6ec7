using System.Runtime.InteropServices;

namespace Synod.Contracts.Typed;

/// <summary>The objects that a command has. It may change them in place, so each is written again.</summary>
/// <param name="before">The state before the command.</param>
/// <param name="json">Has the types.</param>
internal abstract class HeldRows(Rows before, StateJson json)
{
    /// <summary>Null for a removed row.</summary>
    private readonly SortedDictionary<RowKey, Held?> _held = [];

    /// <summary>Each row that was read, set, removed or written again. A key can repeat.</summary>
    private readonly List<RowKey> _touched = [];

    /// <summary>One for each index that the command has searched.</summary>
    private List<IndexFollower>? _followers;

    /// <summary>The number of touched rows whose keys <see cref="_present"/> has.</summary>
    private int _listed;
    private Rows _present = before;

    public List<(RowKey Key, Row? Row)> OwnRows { get; } = [];

    /// <summary>The rows that are stored with the command only because they lack a varying default.</summary>
    public List<IncompleteRow>? Completed { get; protected set; }

    protected StateJson Json => json;

    /// <summary>Whether the key has a value; null if the command has not touched it.</summary>
    public bool? Has(RowKey key) => _held.TryGetValue(key, out var held) ? held is not null : null;

    public object? ValueOf(RowKey key) => _held.GetValueOrDefault(key)?.Value;

    /// <exception cref="StateFormatException">The row cannot be read without loss.</exception>
    public abstract object? Load(RowKey key, RowFormat format, Row row);

    /// <summary>Gives the command a value, which is stored only if the command changes it.</summary>
    public virtual object? Hold(RowKey key, RowFormat format, object? value)
    {
        _held[key] = new Held(value!, format, json.Write(value, format.Type), IsRemoved: Has(key) == false);
        foreach (var follower in CollectionsMarshal.AsSpan(_followers))
        {
            // The object still has the stored values, so the next scan need not write it again.
            if (follower.Touched == _touched.Count && follower.Index.Format.Table == key.Table)
            {
                follower.Watch(key, value);
                follower.Touched++;
            }
        }
        _touched.Add(key);
        return value;
    }

    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="format">The format of its table.</param>
    /// <param name="stored">The row before the command.</param>
    public virtual void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        _held[key] = new Held(value, format, null);
        _touched.Add(key);
    }

    public void Remove(RowKey key)
    {
        _held[key] = null;
        _touched.Add(key);
    }

    /// <summary>The state with the keys that the command has added and removed.</summary>
    /// <param name="table">The table that is scanned.</param>
    /// <param name="index">The index that is scanned, for which the rows need their present JSON too.</param>
    public Rows Present(string table, DeclaredIndex? index)
    {
        for (; _listed < _touched.Count; _listed++)
        {
            var key = _touched[_listed];
            if (_held[key] is not { } held)
            {
                _present = _present.With(key, null);
            }
            else if (held.Before is null && (index is null || key.Table != table) && _present.Find(key) is null)
            {
                _present = _present.With(key, new Row([], 0));
            }
        }
        if (index is not null)
        {
            Follow(index);
        }
        return _present;
    }

    /// <summary>The JSON of a value when the command got it; null if the command has set or removed it.</summary>
    protected byte[]? JsonBefore(RowKey key) => _held[key]?.Before;

    /// <summary>The changed rows with their JSON. A removed one has no object.</summary>
    protected List<(RowKey Key, Held? Held, byte[] Json)> Changed()
    {
        List<(RowKey Key, Held? Held, byte[] Json)> changed = [];
        foreach (var (key, held) in _held)
        {
            if (held is null)
            {
                changed.Add((key, null, []));
            }
            else if (json.Write(held.Value, held.Format.Type) is var bytes && !bytes.SequenceEqual(held.Before))
            {
                changed.Add((key, held, bytes));
            }
            else if (held.IsRemoved)
            {
                changed.Add((key, null, []));
            }
        }
        return changed;
    }

    /// <summary>Writes only the rows again whose values in the index can have changed since its last scan.</summary>
    private void Follow(DeclaredIndex index)
    {
        _followers ??= [];
        var follower = _followers.Find(each => each.Index == index);
        if (follower is null)
        {
            follower = new IndexFollower(index);
            _followers.Add(follower);
        }
        var end = _touched.Count;
        for (var next = follower.Touched; next < end; next++)
        {
            var key = _touched[next];
            if (key.Table == index.Format.Table)
            {
                var held = _held[key];
                if (held is not null && (held.Before is null || index.CanChangeInPlace))
                {
                    WriteAgain(key);
                }
                follower.Watch(key, held?.Value);
            }
        }
        foreach (var key in follower.ChangedInPlace())
        {
            WriteAgain(key);
        }
        follower.Touched = _touched.Count;
    }

    private void WriteAgain(RowKey key)
    {
        var held = _held[key]!;
        var bytes = json.WriteWithNulls(held.Value, held.Format.Type);
        if (!bytes.AsSpan().SequenceEqual(_present.Find(key)?.Json))
        {
            _present = _present.With(key, new Row(bytes, held.Format.Version));
            _touched.Add(key); // The other indexes get these values too, so their followers must note them.
        }
    }

    /// <param name="Value">The object.</param>
    /// <param name="Format">The format of its table.</param>
    /// <param name="Before">Its JSON when the command got it; null if the command has set it.</param>
    /// <param name="IsRemoved">Whether it is the initial value of a cell that the command has reset.</param>
    protected sealed record Held(object Value, RowFormat Format, byte[]? Before, bool IsRemoved = false);
}

using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Contract;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Commands;

/// <summary>The objects that a command has. It may change them in place, so each is written again.</summary>
/// <param name="before">The state before the command.</param>
/// <param name="json">Has the types.</param>
/// <param name="codec">Reads and writes the rows.</param>
/// <param name="depend">Makes the command depend on a row.</param>
internal sealed class HeldRows(Rows before, StateJson json, RowCodec codec, Func<RowKey, Row?> depend)
{
    /// <summary>Null for a removed row.</summary>
    private readonly SortedDictionary<RowKey, Held?> _held = [];

    /// <summary>Each row that was read, set, removed or written again. A key can repeat.</summary>
    private readonly List<RowKey> _touched = [];

    /// <summary>One for each index that the command has searched.</summary>
    private List<IndexFollower>? _followers;

    /// <summary>The rows with unknown properties that a new object has replaced.</summary>
    private SortedDictionary<RowKey, OpenRecord>? _replaced;

    /// <summary>The number of touched rows whose keys <see cref="_present"/> has.</summary>
    private int _listed;
    private Rows _present = before;

    public List<(RowKey Key, Row? Row)> OwnRows { get; } = [];

    /// <summary>Whether the key has a value; null if the command has not touched it.</summary>
    public bool? Has(RowKey key) => _held.TryGetValue(key, out var held) ? held is not null : null;

    public object? ValueOf(RowKey key) => _held.GetValueOrDefault(key)?.Value;

    /// <exception cref="StateFormatException">The row cannot be read without loss.</exception>
    public object? Load(RowKey key, RowFormat format, Row row) => Hold(key, format, codec.ValueOf(key, row, format));

    /// <summary>Gives the command a value, which is stored only if the command changes it.</summary>
    public object? Hold(RowKey key, RowFormat format, object? value)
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
    public void Set(RowKey key, object value, RowFormat format, Row? stored)
    {
        if (value is not OpenRecord { Unknown: null } || Has(key) == false)
        {
            _replaced?.Remove(key);
        }
        else if (PresentValue(key, format, stored) is OpenRecord { Unknown.Count: > 0 } present)
        {
            _replaced ??= [];
            _replaced[key] = present;
        }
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

    /// <summary>The changed rows; null for a removed one.</summary>
    /// <exception cref="StateFormatException">A value breaks its type, or a member could not read it.</exception>
    public List<(RowKey Key, Row? Row)> Changes()
    {
        List<(RowKey Key, Row? Row)> changes = [];
        foreach (var (key, held) in _held)
        {
            if (held is null)
            {
                changes.Add((key, null));
            }
            else if (json.Write(held.Value, held.Format.Type) is var own && !own.SequenceEqual(held.Before))
            {
                changes.Add((key, RowOf(key, held, own)));
            }
            else if (held.IsRemoved)
            {
                changes.Add((key, null));
            }
        }
        changes.AddRange(OwnRows);
        return changes;
    }

    private object? PresentValue(RowKey key, RowFormat format, Row? stored) =>
        Has(key) is null && stored is not null ? codec.ValueOf(key, stored, format) : ValueOf(key);

    private Row RowOf(RowKey key, Held held, byte[] own)
    {
        var format = held.Format;
        var row = codec.Write(key, format, _replaced?.GetValueOrDefault(key) is { } old ? Merged(held, own, old) : own);
        // An index expects neither a late row without a recorded default, nor a late row of an old format.
        depend(Catalog.KeyOf(format.Name));
        if (row.Upgrades < format.Version)
        {
            depend(new(RowKey.Formats, format.Name));
        }
        return row;
    }

    /// <summary>A row that becomes another subtype keeps only the properties of the base type.</summary>
    private byte[] Merged(Held held, byte[] own, OpenRecord replaced)
    {
        var members = RowText.Parse(own)!.AsObject();
        var isSameType = held.Value.GetType() == replaced.GetType();
        foreach (var (name, value) in replaced.Unknown!)
        {
            if (isSameType || codec.RulesOf(held.Format).Recorded.Has(name))
            {
                members.TryAdd(name, JsonNode.Parse(value.GetRawText()));
            }
        }
        return RowText.BytesOf(members);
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
        var bytes = json.Write(held.Value, held.Format.Type);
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
    private sealed record Held(object Value, RowFormat Format, byte[]? Before, bool IsRemoved = false);
}

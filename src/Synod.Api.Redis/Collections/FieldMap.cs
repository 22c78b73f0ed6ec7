using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The members of a set, or the names and values of a hash in turn, in the order of their addition.</summary>
internal sealed class FieldMap(ValueKind kind, List<byte[]> entries, WorkBudget work) : Collection(kind, work)
{
    private readonly int _step = kind == ValueKind.Hash ? 2 : 1;

    /// <summary>The index of each name in the entries; null until there have been some searches.</summary>
    private Dictionary<byte[], int>? _indexes;
    private int _searches;

    /// <summary>The entries of removed elements are null, until a command needs the places.</summary>
    private int _removed;

    public override int Count => (entries.Count / _step) - _removed;

    public override IEnumerable<byte[]> Entries => Compact();

    /// <inheritdoc cref="Collection.Open"/>
    public static FieldMap? OpenHash(RegisterEdit register, ReplyWriter reply) =>
        (FieldMap?)Open(register, ValueKind.Hash, reply);

    /// <inheritdoc cref="Collection.Open"/>
    public static FieldMap? OpenSet(RegisterEdit register, ReplyWriter reply) =>
        (FieldMap?)Open(register, ValueKind.Set, reply);

    public override byte[] NameAt(int place) => EntryAt(place * _step);

    public override void WriteValue(int place, ReplyWriter reply) => reply.Bulk(EntryAt((2 * place) + 1));

    public bool Contains(ReadOnlySpan<byte> name) => IndexOf(name) >= 0;

    public byte[]? ValueOf(ReadOnlySpan<byte> name) => IndexOf(name) is >= 0 and var index ? entries[index + 1] : null;

    /// <summary>Adds a member, or sets a field. Returns whether the name is new.</summary>
    public bool Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default)
    {
        var index = IndexOf(name);
        if (index < 0)
        {
            Work.SpendLookup(name.Length);
            entries.Add(name.ToArray());
            _indexes?.Add(entries[^1], entries.Count - 1);
            Bytes += SizeOf(name);
        }
        if (_step == 2 && index < 0)
        {
            entries.Add(value.ToArray());
            Bytes += SizeOf(value);
        }
        else if (_step == 2)
        {
            Bytes += SizeOf(value) - SizeOf(entries[index + 1]);
            entries[index + 1] = value.ToArray();
        }
        return index < 0;
    }

    public override bool Remove(ReadOnlySpan<byte> name)
    {
        var index = IndexOf(name);
        if (index < 0)
        {
            return false;
        }
        _indexes?.Remove(entries[index]);
        for (var i = index; i < index + _step; i++)
        {
            Bytes -= SizeOf(entries[i]);
            entries[i] = null!;
        }
        _removed++;
        return true;
    }

    /// <summary>Removes members of a set without a search.</summary>
    public void RemoveAt(int[] places)
    {
        foreach (var place in places)
        {
            _indexes?.Remove(entries[place]);
            Bytes -= SizeOf(entries[place]);
            entries[place] = null!;
        }
        _removed += places.Length;
    }

    private byte[] EntryAt(int index)
    {
        Work.Spend(_removed > 0 ? entries.Count / 2 : 0);
        return Compact()[index];
    }

    private List<byte[]> Compact()
    {
        if (_removed > 0)
        {
            entries.RemoveAll(static entry => entry is null);
            (_indexes, _searches, _removed) = (null, 0, 0);
        }
        return entries;
    }

    private int IndexOf(ReadOnlySpan<byte> name)
    {
        if (_indexes is null && ++_searches <= SearchesMax)
        {
            SpendSearch();
            for (var i = 0; i < entries.Count; i += _step)
            {
                if (entries[i] is { } entry && name.SequenceEqual(entry))
                {
                    return i;
                }
            }
            return -1;
        }
        Work.SpendLookup(name.Length);
        _indexes ??= Index();
        return _indexes.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var index) ? index : -1;
    }

    private Dictionary<byte[], int> Index()
    {
        var indexes = new Dictionary<byte[], int>(Count, BytesComparer.Instance);
        for (var i = 0; i < entries.Count; i += _step)
        {
            if (entries[i] is { } name)
            {
                Work.SpendLookup(name.Length);
                indexes[name] = i;
            }
        }
        return indexes;
    }
}

using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The members of a set, or the fields of a hash, in the order of their addition.</summary>
internal sealed class FieldMap(ValueKind kind, ArraySegment<byte> stored, WorkBudget work)
    : Collection(kind, stored, work)
{
    /// <summary>It stands for a removed element, until a command needs the places.</summary>
    private const int Gap = int.MinValue;

    /// <summary>The places; null until there have been some searches.</summary>
    private NameIndex? _index;
    private int _searches;
    private int _gaps;

    public override int Count => base.Count - _gaps;

    protected override List<int> Ordered
    {
        get
        {
            if (_gaps > 0)
            {
                Elements.RemoveAll(static element => element == Gap);
                (_index, _searches, _gaps) = (null, 0, 0);
            }
            return Elements;
        }
    }

    /// <inheritdoc cref="Collection.Open"/>
    public static FieldMap? OpenHash(RegisterEdit register, ReplyWriter reply) =>
        (FieldMap?)Open(register, ValueKind.Hash, reply);

    /// <inheritdoc cref="Collection.Open"/>
    public static FieldMap? OpenSet(RegisterEdit register, ReplyWriter reply) =>
        (FieldMap?)Open(register, ValueKind.Set, reply);

    public bool Contains(ReadOnlySpan<byte> name) => Find(name) is not null;

    public bool TryGetValue(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        var element = Find(name);
        value = element is null ? default : ValueOf(element.Value);
        return element is not null;
    }

    /// <summary>Adds a member, or sets a field. Returns whether the name is new.</summary>
    public bool Put(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default)
    {
        if (TrySearchStored(name, out var old))
        {
            if (old is null || Kind == ValueKind.Hash)
            {
                SpliceStored(old, Add(name, value), before: old ?? Stored.End);
            }
            return old is null;
        }
        if (PlaceOf(name) is not { } place)
        {
            Elements.Add(Add(name, value));
            _index?.Numbers.Add(Elements.Count - 1);
            return true;
        }
        if (Kind == ValueKind.Hash)
        {
            Free(Elements[place]);
            Elements[place] = Add(name, value);
        }
        return false;
    }

    public override bool Remove(ReadOnlySpan<byte> name)
    {
        if (TrySearchStored(name, out var old))
        {
            return RemoveStored(old);
        }
        if (PlaceOf(name) is not { } place)
        {
            return false;
        }
        RemoveAt(place);
        return true;
    }

    /// <summary>Removes an element. The others keep their places until a command reads one by its place.</summary>
    public void RemoveAt(int place)
    {
        Work.Spend(_gaps++ == 0 ? Elements.Count / 4 : 1);
        _index?.Numbers.Remove(place);
        Free(Elements[place]);
        Elements[place] = Gap;
    }

    private int? Find(ReadOnlySpan<byte> name) =>
        TrySearchStored(name, out var element) ? element : PlaceOf(name) is { } place ? Elements[place] : null;

    private int? PlaceOf(ReadOnlySpan<byte> name)
    {
        if (_index is not null || ++_searches > SearchesMax)
        {
            return (_index ??= Index()).Find(name);
        }
        SpendSearch();
        var elements = Elements;
        for (var place = 0; place < elements.Count; place++)
        {
            if (elements[place] != Gap && name.SequenceEqual(NameOf(elements[place])))
            {
                return place;
            }
        }
        return null;
    }

    private NameIndex Index()
    {
        var index = new NameIndex(place => NameOf(Elements[place]), Count, Work);
        index.Numbers.UnionWith(Enumerable.Range(0, Elements.Count).Where(place => Elements[place] != Gap));
        return index;
    }
}

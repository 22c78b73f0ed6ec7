using System.Numerics;
using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Lua;

/// <summary>
/// A table of Lua. It divides its keys between an array and a hash table by the rule of Lua 5.1, because that decides
/// the length of a list with holes. The hash table lists its keys in the order of their addition.
/// </summary>
internal sealed class LuaTable
{
    private const int OwnBytes = 64;
    private const int ItemBytes = 16;
    private const int FieldBytes = 48;

    /// <summary>Larger keys stay in the hash table.</summary>
    private const int ItemBitsMax = 26;

    private LuaValue[] _items = [];

    /// <summary>A removed field stays with the value nil until the table grows, so a loop can remove fields.</summary>
    private Field[] _fields = [];

    /// <summary>For each hash: one more than the place of its last field, or 0.</summary>
    private int[] _buckets = [];
    private int _fieldCount;

    public LuaTable(LuaState lua, int items = 0, int fields = 0)
    {
        lua.Work.Spend(4);
        lua.Memory.Count(OwnBytes);
        if (items + fields > 0)
        {
            Resize(lua, items, fields);
        }
    }

    public LuaTable? Metatable { get; set; }

    /// <summary>The libraries are read-only, so all scripts can share them.</summary>
    public bool IsReadOnly { get; set; }

    public long Bytes => OwnBytes + (ItemBytes * (long)_items.Length) + (FieldBytes * (long)_fields.Length);

    /// <summary>The number of places for <see cref="PairAt"/>.</summary>
    public int Places => _items.Length + _fieldCount;

    /// <summary>The value is nil if the place is not in use.</summary>
    public (LuaValue Key, LuaValue Value) PairAt(int place) => place < _items.Length
        ? (place + 1, _items[place]) : (_fields[place - _items.Length].Key, _fields[place - _items.Length].Value);

    /// <summary>Returns the place of a key, or -1.</summary>
    public int PlaceOf(LuaState lua, in LuaValue key)
    {
        if (key.IsNumber && key.TryGetWhole(out var index) && (ulong)(index - 1) < (ulong)_items.Length)
        {
            return (int)index - 1;
        }
        if (_fieldCount == 0)
        {
            return -1;
        }
        lua.Work.Spend(2);
        var hash = lua.Memory.HashOf(key);
        for (var place = _buckets[hash & (_buckets.Length - 1)] - 1; place >= 0; place = _fields[place].Previous - 1)
        {
            if (_fields[place].Hash == hash && _fields[place].Key.IsSame(lua, key))
            {
                return _items.Length + place;
            }
        }
        return -1;
    }

    public LuaValue Get(LuaState lua, in LuaValue key) => PlaceOf(lua, key) is >= 0 and var place ? At(place) : default;

    public void Set(LuaState lua, in LuaValue key, in LuaValue value)
    {
        RequireWritable(lua);
        if (PlaceOf(lua, key) is >= 0 and var place)
        {
            At(place) = value;
            return;
        }
        if (key.IsNil || (key.IsNumber && double.IsNaN(key.Number)))
        {
            throw lua.Error(key.IsNil ? "table index is nil" : "table index is NaN");
        }
        if (!value.IsNil)
        {
            lua.Work.Spend(WorkBudget.LookupSteps);
            if (_fieldCount == _fields.Length)
            {
                Grow(lua, key);
            }
            Add(key, value, lua.Memory.HashOf(key));
        }
    }

    public void RequireWritable(LuaState lua)
    {
        if (IsReadOnly)
        {
            throw lua.Error("Attempt to modify a readonly table");
        }
    }

    /// <summary>Makes the array at least this long.</summary>
    public void Reserve(LuaState lua, int items)
    {
        if (items > _items.Length)
        {
            Resize(lua, items, _fields.Length);
        }
    }

    /// <summary>The result of <c>#</c>: an index whose value is not nil, and whose successor is nil.</summary>
    public long Length(LuaState lua)
    {
        var (present, absent) = (0L, (long)_items.Length);
        var isInArray = absent > 0 && _items[^1].IsNil;
        if (!isInArray)
        {
            for ((present, absent) = (absent, absent + 1); absent < int.MaxValue && !Get(lua, absent).IsNil;
                absent *= 2)
            {
                present = absent;
            }
        }
        lua.Work.Spend(BitOperations.Log2((ulong)(absent - present)) / 4);
        while (absent - present > 1)
        {
            var middle = (present + absent) / 2;
            var item = isInArray ? _items[middle - 1] : Get(lua, middle);
            (present, absent) = item.IsNil ? (present, middle) : (middle, absent);
        }
        return present;
    }

    private ref LuaValue At(int place) =>
        ref place < _items.Length ? ref _items[place] : ref _fields[place - _items.Length].Value;

    /// <summary>There must be room, and the key must be new.</summary>
    private void Add(in LuaValue key, in LuaValue value, int hash)
    {
        if (key.TryGetWhole(out var index) && (ulong)(index - 1) < (ulong)_items.Length)
        {
            _items[index - 1] = value;
            return;
        }
        ref var bucket = ref _buckets[hash & (_buckets.Length - 1)];
        _fields[_fieldCount] = new Field { Key = key, Value = value, Hash = hash, Previous = bucket };
        bucket = ++_fieldCount;
    }

    /// <summary>Chooses the longest array of a power of two that is more than half full.</summary>
    private void Grow(LuaState lua, in LuaValue added)
    {
        Span<int> byBits = stackalloc int[ItemBitsMax + 1];
        var (keys, removed) = (0, 0);
        for (var place = -1; place < Places; place++)
        {
            var (key, value) = place < 0 ? (added, true) : PairAt(place);
            if (value.IsNil)
            {
                removed += place < _items.Length ? 0 : 1;
                continue;
            }
            keys++;
            if (key.TryGetWhole(out var index) && index is >= 1 and <= 1 << ItemBitsMax)
            {
                byBits[BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)index))]++;
            }
        }
        var (items, inArray, upToHere) = (0, 0, 0);
        for (var bits = 0; bits <= ItemBitsMax; bits++)
        {
            upToHere += byBits[bits];
            (items, inArray) = upToHere > (1 << bits) / 2 ? (1 << bits, upToHere) : (items, inArray);
        }
        // Without spare room, a queue in a nearly full table would be copied at each addition.
        Resize(lua, items, keys - inArray + (removed > 0 ? (keys - inArray) / 4 : 0));
    }

    private void Resize(LuaState lua, int items, int fields)
    {
        fields = (int)BitOperations.RoundUpToPowerOf2((uint)fields);
        lua.Work.Spend(16L + Places + _fieldCount);
        lua.Memory.Count((ItemBytes * (long)items) + (FieldBytes * (long)fields), replaced: Bytes - OwnBytes);
        var (oldItems, oldFields, oldCount) = (_items, _fields, _fieldCount);
        Array.Resize(ref _items, items);
        _fields = fields == 0 ? [] : new Field[fields];
        _buckets = fields == 0 ? [] : new int[fields];
        _fieldCount = 0;
        for (var i = items; i < oldItems.Length; i++)
        {
            if (!oldItems[i].IsNil)
            {
                lua.Work.Spend(WorkBudget.LookupSteps);
                Add(i + 1, oldItems[i], ((LuaValue)(i + 1)).Hash);
            }
        }
        foreach (ref var field in oldFields.AsSpan(0, oldCount))
        {
            if (!field.Value.IsNil)
            {
                Add(field.Key, field.Value, field.Hash);
            }
        }
    }

    private struct Field
    {
        public LuaValue Key;
        public LuaValue Value;
        public int Hash;

        /// <summary>One more than the place of the previous field in the same bucket, or 0.</summary>
        public int Previous;
    }
}

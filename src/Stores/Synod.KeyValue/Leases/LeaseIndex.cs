using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// A hash table from lease id to record number: open addressing with linear probing (Knuth, TAOCP 3, §6.4, algorithms L
/// and R), at most half full.
/// </summary>
internal sealed class LeaseIndex(StructTable<LeaseRecord> records)
{
    private const int FirstSlots = 16;

    // The fractional part of the golden ratio. It spreads neighbouring ids as well as ids that differ only in their
    // upper bits.
    private const ulong Spread = 0x9E3779B97F4A7C15;

    private uint[] _slots = new uint[FirstSlots];
    private int _count;

    public long AllocatedBytes => (long)_slots.Length * sizeof(uint);

    /// <summary>The record number of a lease, or 0.</summary>
    public uint Find(long id)
    {
        var mask = _slots.Length - 1;
        for (var slot = Home(id, mask); _slots[slot] != 0; slot = (slot + 1) & mask)
        {
            if (records[_slots[slot]].Id == id)
            {
                return _slots[slot];
            }
        }
        return 0;
    }

    /// <summary>Adds a record. Its id must not be in the table.</summary>
    public void Add(uint number)
    {
        if ((_count + 1) * 2 > _slots.Length)
        {
            var old = _slots;
            _slots = new uint[old.Length * 2];
            foreach (var each in old)
            {
                if (each != 0)
                {
                    Place(each);
                }
            }
        }
        Place(number);
        _count++;
    }

    /// <summary>
    /// Removes a record and closes the gap. Otherwise a search would end at the gap and miss the records after it.
    /// </summary>
    public void Remove(uint number)
    {
        var mask = _slots.Length - 1;
        var gap = Home(records[number].Id, mask);
        while (_slots[gap] != number)
        {
            Check.That(_slots[gap] != 0);
            gap = (gap + 1) & mask;
        }
        for (var slot = (gap + 1) & mask; _slots[slot] != 0; slot = (slot + 1) & mask)
        {
            // An entry may move into the gap, unless its home slot is between the gap and its current slot.
            var fromHome = (slot - Home(records[_slots[slot]].Id, mask)) & mask;
            if (fromHome >= ((slot - gap) & mask))
            {
                _slots[gap] = _slots[slot];
                gap = slot;
            }
        }
        _slots[gap] = 0;
        _count--;
    }

    private void Place(uint number)
    {
        var mask = _slots.Length - 1;
        var slot = Home(records[number].Id, mask);
        while (_slots[slot] != 0)
        {
            slot = (slot + 1) & mask;
        }
        _slots[slot] = number;
    }

    private static int Home(long id, int mask)
    {
        var mixed = (ulong)id * Spread;
        return (int)((mixed ^ (mixed >> 32)) & (ulong)mask);
    }
}

using Synod.Paxos;

namespace Synod.Engine;

/// <summary>
/// Entries with consecutive numbers, of which only a moving range is in use. The ring grows with that range, because
/// most nodes have few commands in progress although the limits allow many.
/// </summary>
internal sealed class SequenceRing<T>
{
    private const int CapacityMin = 64;
    private T[] _items = [];

    /// <summary>The number of entries that fit now.</summary>
    public int Capacity => _items.Length;

    /// <summary>The entry of a number within the range that was last reserved.</summary>
    public ref T this[ulong sequence] => ref _items[sequence & (ulong)(_items.Length - 1)];

    /// <summary>Makes room for a range of numbers.</summary>
    /// <param name="first">The first number in use; entries from here on are kept.</param>
    /// <param name="end">One past the last.</param>
    public void Reserve(ulong first, ulong end)
    {
        Check.That(first <= end);
        var needed = end - first;
        if (needed <= (ulong)_items.Length)
        {
            return;
        }
        var capacity = Math.Max(_items.Length, CapacityMin);
        while ((ulong)capacity < needed)
        {
            capacity = checked(capacity * 2);
        }
        var larger = new T[capacity];
        for (var sequence = first; sequence < first + (ulong)_items.Length; sequence++)
        {
            larger[sequence & (ulong)(capacity - 1)] = this[sequence];
        }
        _items = larger;
    }

    /// <summary>Removes all entries and releases the memory.</summary>
    public void Clear() => _items = [];
}

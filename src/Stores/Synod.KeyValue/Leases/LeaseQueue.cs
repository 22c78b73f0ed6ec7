using Synod.Contracts.Memory;

namespace Synod.KeyValue.Leases;

/// <summary>
/// A binary heap of the leases, ordered by the time of their next check and then by id. Each record knows its index in
/// the heap, so a renewal takes logarithmic time.
/// </summary>
internal sealed class LeaseQueue(StructTable<LeaseRecord> records)
{
    private uint[] _heap = new uint[16];

    public int Count { get; private set; }

    /// <summary>All leases, in the order of the heap.</summary>
    public ReadOnlySpan<uint> All => _heap.AsSpan(0, Count);

    /// <summary>The lease to check first, or 0.</summary>
    public uint First => Count > 0 ? _heap[0] : 0;

    public long AllocatedBytes => (long)_heap.Length * sizeof(uint);

    public void Add(uint number)
    {
        if (Count == _heap.Length)
        {
            Array.Resize(ref _heap, Count * 2);
        }
        Put(Count, number);
        SiftUp(Count++);
    }

    public void Remove(uint number)
    {
        var place = records[number].QueuePlace;
        var last = _heap[--Count];
        if (last != number)
        {
            Put(place, last);
            Moved(last);
        }
    }

    /// <summary>Updates the heap after the time of a lease's next check has changed.</summary>
    public void Moved(uint number)
    {
        SiftUp(records[number].QueuePlace);
        SiftDown(records[number].QueuePlace);
    }

    private bool IsBefore(uint left, uint right)
    {
        ref var one = ref records[left];
        ref var other = ref records[right];
        return one.NextDue != other.NextDue ? one.NextDue < other.NextDue : one.Id < other.Id;
    }

    private void SiftUp(int place)
    {
        var number = _heap[place];
        while (place > 0 && IsBefore(number, _heap[(place - 1) / 2]))
        {
            Put(place, _heap[(place - 1) / 2]);
            place = (place - 1) / 2;
        }
        Put(place, number);
    }

    private void SiftDown(int place)
    {
        var number = _heap[place];
        while (true)
        {
            var child = (place * 2) + 1;
            if (child + 1 < Count && IsBefore(_heap[child + 1], _heap[child]))
            {
                child++;
            }
            if (child >= Count || !IsBefore(_heap[child], number))
            {
                break;
            }
            Put(place, _heap[child]);
            place = child;
        }
        Put(place, number);
    }

    private void Put(int place, uint number)
    {
        _heap[place] = number;
        records[number].QueuePlace = place;
    }
}

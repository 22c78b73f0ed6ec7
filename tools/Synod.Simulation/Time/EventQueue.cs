using System.Runtime.CompilerServices;
using Synod.Paxos;

namespace Synod.Simulation.Time;

/// <summary>When an event happens. The tie decides among events of the same instant.</summary>
internal readonly record struct Due(long At, ulong Tie)
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsBefore(Due other) => At < other.At || (At == other.At && Tie < other.Tie);
}

/// <summary>
/// Future events in a binary heap. Unlike in <see cref="PriorityQueue{TElement, TPriority}"/>, an event can move to an
/// earlier instant. Each event has a ticket, which is valid until the event is taken.
/// </summary>
internal sealed class EventQueue
{
    private readonly record struct Entry(Due Due, int Ticket);

    // The entries behind the heap hold the free tickets.
    private Entry[] _heap = [];
    private (Action? Happening, int Place)[] _tickets = [];
    private int _count;

    /// <summary>The instant of the first event.</summary>
    public Instant Next => _count > 0 ? new Instant(_heap[0].Due.At) : Instant.Never;

    /// <returns>The ticket of the event.</returns>
    public int Add(Due due, Action happening)
    {
        if (_count == _heap.Length)
        {
            Grow();
        }
        var ticket = _heap[_count].Ticket;
        _tickets[ticket].Happening = happening;
        Raise(new Entry(due, ticket), _count++);
        return ticket;
    }

    public void MoveEarlier(int ticket, Due due)
    {
        var place = _tickets[ticket].Place;
        Check.That(place < _count && due.IsBefore(_heap[place].Due));
        Raise(new Entry(due, ticket), place);
    }

    public Action TakeFirst()
    {
        var first = _heap[0];
        var happening = _tickets[first.Ticket].Happening!;
        _tickets[first.Ticket].Happening = null;
        Lower(_heap[--_count]);
        Put(first, _count);
        return happening;
    }

    private void Raise(Entry entry, int place)
    {
        while (place > 0 && (place - 1) / 2 is var parent && entry.Due.IsBefore(_heap[parent].Due))
        {
            Put(_heap[parent], place);
            place = parent;
        }
        Put(entry, place);
    }

    private void Lower(Entry entry)
    {
        var place = 0;
        for (var child = 1; child < _count; child = 2 * place + 1)
        {
            child += child + 1 < _count && _heap[child + 1].Due.IsBefore(_heap[child].Due) ? 1 : 0;
            if (entry.Due.IsBefore(_heap[child].Due))
            {
                break;
            }
            Put(_heap[child], place);
            place = child;
        }
        Put(entry, place);
    }

    private void Put(Entry entry, int place)
    {
        _heap[place] = entry;
        _tickets[entry.Ticket].Place = place;
    }

    private void Grow()
    {
        Array.Resize(ref _heap, 2 * _count + 1);
        Array.Resize(ref _tickets, _heap.Length);
        for (var ticket = _count; ticket < _heap.Length; ticket++)
        {
            Put(new Entry(default, ticket), ticket);
        }
    }
}

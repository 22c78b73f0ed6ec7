using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Simulation.Time;

/// <summary>
/// Virtual time: a queue of what will happen, carried out one by one on one thread. What is due at the same instant
/// happens in an order drawn from the seed. Everything that matters is noted, and the notes are hashed: two runs with
/// the same hash did the same.
/// </summary>
internal sealed class Scheduler(Chance chance)
{
    private readonly EventQueue _queue = new();
    private ulong _sequence;

    /// <summary>The true instant; every node's own clock deviates from it.</summary>
    public Instant Now { get; private set; } = new(1_000_000);

    /// <summary>How many events were carried out.</summary>
    public long Events { get; private set; }

    /// <summary>The hash of everything noted so far.</summary>
    public ulong TraceHash { get; private set; }

    /// <summary>Gets a line for every noted event, for a reader who follows the run.</summary>
    public Action<Instant, string>? Reader { get; set; }

    /// <summary>Runs the work that an event has left for the same instant.</summary>
    public Action? AfterEvent { get; set; }

    /// <summary>Something will happen.</summary>
    /// <returns>The ticket for <see cref="MoveEarlier"/>. It is valid until the event happens.</returns>
    public int At(Instant when, Action happening) => _queue.Add(DueAt(when), happening);

    /// <summary>Something will happen after a while.</summary>
    public void After(TimeSpan wait, Action happening) => At(Now + wait, happening);

    /// <summary>A planned event will happen at an earlier instant instead.</summary>
    public void MoveEarlier(int ticket, Instant when) => _queue.MoveEarlier(ticket, DueAt(when));

    /// <summary>Goes on until <paramref name="end"/>.</summary>
    public void RunUntil(Instant end)
    {
        Check.That(end != Instant.Never);
        while (_queue.Next is var next && next <= end)
        {
            Now = next > Now ? next : Now;
            Events++;
            _queue.TakeFirst()();
            AfterEvent?.Invoke();
        }
        Now = end > Now ? end : Now;
    }

    /// <summary>Lets time pass in which nothing runs. What was due meanwhile happens afterwards.</summary>
    public void Skip(TimeSpan time) => Now += time;

    /// <summary>Mixes something that happened into the trace.</summary>
    public void Note(TraceKind kind, ulong who, ulong what)
    {
        unchecked
        {
            var word = SplitMix64.Mix((ulong)Now.Nanoseconds ^ ((ulong)kind << 56) ^ (who << 48)) ^ SplitMix64.Mix(
                what + (ulong)kind);
            TraceHash = SplitMix64.Mix(TraceHash ^ word);
        }
    }

    /// <summary>A line for who reads along.</summary>
    public void Say(string line) => Reader?.Invoke(Now, line);

    /// <summary>Whether anybody reads along: lines cost time.</summary>
    public bool IsRead => Reader is not null;

    private Due DueAt(Instant when)
    {
        Check.That(when >= Now && when != Instant.Never);
        // The sequence makes ties unique and so the order total; the draw in front of it makes it a seeded one.
        return new Due(when.Nanoseconds, (chance.Next() << 40) | (++_sequence & 0xFF_FFFF_FFFF));
    }
}

/// <summary>What a note of the trace is about.</summary>
internal enum TraceKind : byte
{
    Turn = 1,
    Sent = 2,
    Delivered = 3,
    LinkUp = 4,
    LinkDown = 5,
    DiskAsked = 6,
    DiskDone = 7,
    Fault = 8,
    Invoked = 9,
    Ended = 10,
    Applied = 11,
    Life = 12,
    Watched = 13,
}

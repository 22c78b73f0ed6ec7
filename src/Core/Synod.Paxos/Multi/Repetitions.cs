namespace Synod.Paxos.Multi;

/// <summary>
/// Holds back the repetitions for members behind slow links, while a timer repeats a message for the others. Each
/// member has its own time. Otherwise the repetitions for a quick member would postpone those for a slow one.
/// </summary>
internal sealed class Repetitions(ReplicaContext context)
{
    private readonly Instant[] _repeatedAt = new Instant[context.Members.Count];

    /// <summary>Whether the last copy or its answer can no longer be on the way. Then the caller repeats it.</summary>
    /// <param name="place">The member.</param>
    /// <param name="sentAt">When the first copy was sent.</param>
    public bool TryRepeat(int place, Instant sentAt)
    {
        var delay = context.Delays.OfVotes(context.Members[place]).BeforeRepeat;
        var last = _repeatedAt[place] > sentAt ? _repeatedAt[place] : sentAt;
        if (delay > TimeSpan.Zero && context.Now - last < context.Options.RetransmitInterval + delay)
        {
            return false;
        }
        _repeatedAt[place] = context.Now;
        return true;
    }
}

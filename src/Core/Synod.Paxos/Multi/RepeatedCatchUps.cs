namespace Synod.Paxos.Multi;

/// <summary>
/// Recognizes a repeated <see cref="CatchUp"/> whose answer is still in the queue of a slow link. Otherwise each
/// repetition would add megabytes to that queue.
/// </summary>
internal sealed class RepeatedCatchUps(ReplicaContext context)
{
    /// <summary>The last answered request of each peer.</summary>
    private readonly List<(NodeId Peer, Slot First, Instant At)> _answered = [];

    /// <summary>Whether the request needs an answer. Then the caller sends one.</summary>
    public bool TryAnswer(NodeId peer, Slot first)
    {
        var place = _answered.FindIndex(last => last.Peer == peer);
        if (place >= 0)
        {
            var (_, lastFirst, at) = _answered[place];
            var delay = context.Delays.OfCatchUp(peer);
            if (lastFirst == first && delay.Queued > TimeSpan.Zero && context.Now - at < delay.BeforeRepeat)
            {
                return false;
            }
            _answered.RemoveAt(place);
        }
        _answered.Add((peer, first, context.Now));
        return true;
    }
}

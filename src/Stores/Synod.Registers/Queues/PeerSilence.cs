using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Registers.Queues;

/// <summary>
/// Decides whether to go on waiting for a peer. A peer that waits for a distant one sends nothing for a long time. So
/// this node asks it for a sign of life, and it is silent only if that fails to come.
/// </summary>
internal sealed class PeerSilence(RegisterContext context)
{
    /// <summary>A waiting node checks so often within its patience, and asks a quiet peer each time.</summary>
    private const int ChecksPerPatience = 5;

    /// <summary>A link can be slower than its measured round trip.</summary>
    private const double RoundTripAllowance = 1.5;

    /// <summary>The way of a turn to its node, both phases of the round, and the way back.</summary>
    private const int RoundTripsPerTurn = 3;

    /// <summary>By place: the first and the last question since the peer was last heard.</summary>
    private readonly (Instant First, Instant Last)[] _askedAt =
        new (Instant, Instant)[context.Configuration.Voters.Count];

    /// <summary>How often a node that waits for the queue of a key calls <see cref="HasFailed"/>.</summary>
    public TimeSpan CheckEvery => context.Options.ForwardPatience / ChecksPerPatience;

    /// <summary>Whether a peer has left its part in a queue undone. It has stopped, or a message was lost.</summary>
    public bool HasFailed(NodeId peer, Instant since)
    {
        if (IsSilent(peer, since, context.Options.ForwardPatience))
        {
            return true;
        }

        var waited = context.Now - since - context.Options.ForwardPatienceMax;
        if (waited < TimeSpan.Zero)
        {
            return false;
        }

        // Each other node can have a turn before this one.
        var voters = context.Configuration.Voters;
        var turns = voters.Max(voter => context.DelayOf(voter).RoundTrip) * RoundTripsPerTurn * voters.Count;
        return waited >= turns + context.DelayOf(peer).Progress;
    }

    /// <param name="peer">A voter.</param>
    /// <param name="since">When the wait has begun.</param>
    /// <param name="patience">How long the peer may be quiet, beside the delay of its link.</param>
    public bool IsSilent(NodeId peer, Instant since, TimeSpan patience)
    {
        if (!context.Peers.IsUp(peer))
        {
            return true;
        }

        var interval = patience / ChecksPerPatience;
        var heardAt = context.Peers.HeardAt(peer);
        if (context.Now - since < interval || context.Now - heardAt < interval)
        {
            return false;
        }

        ref var askedAt = ref _askedAt[context.Configuration.PlaceOf(peer)];
        if (askedAt.First <= heardAt)
        {
            askedAt = (context.Now, default);
        }

        if (context.Now - askedAt.Last >= interval)
        {
            askedAt.Last = context.Now;
            context.Memory.Ask(peer);
        }

        var delay = context.DelayOf(peer);
        var limit = patience + (delay.RoundTrip * RoundTripAllowance) + delay.Progress;
        return context.Now - since >= limit && context.Now - askedAt.First >= limit - interval;
    }

    /// <summary>Whether each message to a peer waits so long that short requests should do without it.</summary>
    public bool HasBacklog(NodeId peer) => context.DelayOf(peer).Queued > context.Options.ForwardPatienceMax;
}

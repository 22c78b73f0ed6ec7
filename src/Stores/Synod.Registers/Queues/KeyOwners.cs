using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Queues;

/// <summary>How well a voter is placed. The default value stands for a voter that is near to all others.</summary>
/// <param name="Unreached">The number of voters to which it has no link.</param>
/// <param name="RoundTrip">The round trip to the farthest voter of its nearest quorum.</param>
internal readonly record struct Standing(byte Unreached, TimeSpan RoundTrip)
{
    /// <summary>A round trip must exceed another one by this part before the difference counts.</summary>
    private const double Tolerance = 0.5;

    /// <summary>After its start, a voter would block the transactions of its keys until it knows the time.</summary>
    public static Standing Unready => new(byte.MaxValue, TimeSpan.Zero);

    public bool IsWorseThan(Standing other) =>
        Unreached == other.Unreached ? RoundTrip > other.RoundTrip * (1 + Tolerance) : Unreached > other.Unreached;

    /// <summary>The first of two in the order that <see cref="IsWorseThan"/> blurs.</summary>
    public static Standing Best(Standing one, Standing other) =>
        (one.Unreached, one.RoundTrip).CompareTo((other.Unreached, other.RoundTrip)) <= 0 ? one : other;
}

/// <summary>
/// Chooses the owner of a key: the node that keeps its queue while it is contended. The voters report their standings
/// to each other, and the best ones share the keys by rendezvous hashing (Thaler and Ravishankar 1998). Nodes can
/// disagree about an owner. That is safe, but their ballots then compete.
/// </summary>
internal sealed class KeyOwners(RegisterContext context)
{
    /// <summary>A new standing is reported so often, because a packet can be lost.</summary>
    private const int ReportsMax = 3;

    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    /// <summary>By place. This node counts with what it has reported, so all compare the same values.</summary>
    private readonly Standing[] _standings = new Standing[context.Configuration.Voters.Count];
    private readonly int _ownPlace = context.Configuration.PlaceOf(context.Self);
    private Instant _checkAt;
    private int _reportsLeft;

    public NodeId Of(ulong hash)
    {
        var best = Standing.Unready;
        for (var place = 0; place < _standings.Length; place++)
        {
            if (IsCandidate(place))
            {
                best = Standing.Best(best, _standings[place]);
            }
        }

        return Choose(hash, best);
    }

    /// <summary>The voter for work in the background, which needs neither a quick link nor the time of day.</summary>
    public NodeId CaretakerOf(ulong hash) => Choose(hash, Standing.Unready);

    public static ulong WeightOf(NodeId node, ulong hash) => SplitMix64.Mix(hash ^ node.Number);

    /// <summary>Whether this node is far from its quorum, and a voter is not.</summary>
    public bool IsBetterPlaced(NodeId voter) =>
        _standings[_ownPlace].RoundTrip > TimeSpan.Zero
        && _standings[_ownPlace].IsWorseThan(StandingOf(voter));

    /// <summary>
    /// How long the links delay a request between this node and another: one round trip to the owner, and one to a
    /// quorum. Each counts as the longest that is known, because a standing can still count with a frozen peer.
    /// </summary>
    public TimeSpan TimeOfRequest(NodeId other)
    {
        var direct = Longer(context.DelayOf(other).RoundTrip, context.NearestRoundTrip());
        var toQuorum = Longer(StandingOf(other).RoundTrip, _standings[_ownPlace].RoundTrip);
        return 2 * Longer(direct, toQuorum);

        static TimeSpan Longer(TimeSpan one, TimeSpan another) => one > another ? one : another;
    }

    /// <summary>A link has come or gone. Its peer can have restarted, and then knows no standing.</summary>
    public void SetLink(NodeId peer)
    {
        if (context.Configuration.PlaceOf(peer) is >= 0 and var place)
        {
            _standings[place] = default;
            _reportsLeft = _standings[_ownPlace] == default ? _reportsLeft : ReportsMax;
            _checkAt = context.Now;
        }
    }

    public void Take(NodeId from, Standing standing) => _standings[context.Configuration.PlaceOf(from)] = standing;

    /// <summary>It needs no timer, because a node without turns has no contended key.</summary>
    public void Turn()
    {
        if (context.Now < _checkAt || !context.IsGateOpen())
        {
            return;
        }

        _checkAt = context.Now + CheckEvery;
        var measured = context.Expiries.AwaitsTimeOfDay(context.Now) ? Standing.Unready : Measure();
        if (measured.IsWorseThan(_standings[_ownPlace]) || _standings[_ownPlace].IsWorseThan(measured))
        {
            _standings[_ownPlace] = measured;
            _reportsLeft = ReportsMax;
        }

        if (_reportsLeft > 0)
        {
            _reportsLeft--;
            MessageWriter.Standing(context.Outbox, _standings[_ownPlace]);
            context.Outbox.Send(context.Peers.Connected, after: 0);
        }
    }

    private NodeId Choose(ulong hash, Standing best)
    {
        var owner = context.Self;
        var highest = 0UL;
        for (var place = 0; place < _standings.Length; place++)
        {
            var node = context.Configuration.Voters[place];
            var weight = WeightOf(node, hash);
            if (weight >= highest && IsCandidate(place) && !_standings[place].IsWorseThan(best))
            {
                owner = node;
                highest = weight;
            }
        }

        return owner;
    }

    private Standing StandingOf(NodeId voter) => _standings[context.Configuration.PlaceOf(voter)];

    private bool IsCandidate(int place) =>
        context.Configuration.Voters[place] is var node && context.Peers.Answers(node) && context.Members.IsVoter(node);

    private Standing Measure()
    {
        var voters = context.Configuration.Voters;
        var quorum = MemberSet.Empty.With(_ownPlace);
        var roundTrip = TimeSpan.Zero;
        foreach (var peer in voters.Where(context.Peers.IsUp).OrderBy(peer => context.DelayOf(peer).RoundTrip))
        {
            if (!context.Configuration.Quorums.IsPhase2Quorum(quorum))
            {
                quorum = quorum.With(context.Configuration.PlaceOf(peer));
                roundTrip = context.DelayOf(peer).RoundTrip;
            }
        }

        return new Standing((byte)(voters.Count - context.Peers.Reachable.Count), roundTrip);
    }
}

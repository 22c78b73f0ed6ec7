using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>Which voters can be reached, and which of them is the preferred node of a key.</summary>
internal sealed class PeerBoard(NodeId self, Configuration configuration, Configuration members)
{
    private readonly bool[] _isUp = new bool[configuration.Voters.Count];
    private readonly bool[] _isSilent = new bool[configuration.Voters.Count];
    private readonly Instant[] _heardAt = new Instant[configuration.Voters.Count];
    private readonly bool[] _takesConditions = new bool[configuration.Voters.Count];
    private readonly uint[] _levels = new uint[configuration.Voters.Count];
    private MemberSet _preferred;

    /// <summary>Whether all other voters can be reached.</summary>
    public bool AreAllUp
    {
        get
        {
            for (var place = 0; place < _isUp.Length; place++)
            {
                if (!_isUp[place] && configuration.Voters[place] != self)
                {
                    return false;
                }
            }
            return true;
        }
    }

    /// <summary>
    /// Whether there are three voters, and both peers are connected and understand conditional Accepts. A peer that is
    /// down can return with an older version.
    /// </summary>
    public bool AllowConditionalAccepts => _takesConditions.Length == 3 && _takesConditions.AsSpan().Count(true) == 2;

    /// <summary>This node and the connected peers.</summary>
    public MemberSet Reachable { get; private set; } = MemberSet.Empty.With(configuration.PlaceOf(self));

    /// <summary>The connected peers that understand a question for the age of a time to live.</summary>
    public MemberSet AnswerAges { get; private set; }

    /// <summary>The connected peers that understand a question for digests.</summary>
    public MemberSet AnswerDigests { get; private set; }

    /// <summary>Whether a connected peer does not.</summary>
    public bool IsAnyWithoutDigests => _isUp.AsSpan().Count(true) > AnswerDigests.Count;

    /// <summary>The connected peers that understand an Accept which names its value by a ballot.</summary>
    public MemberSet TakeKnownValues { get; private set; }

    /// <summary>Whether a connected peer is older. It lists no lengths of values.</summary>
    public bool IsAnyWithoutLengths => _isUp.AsSpan().Count(true) > TakeKnownValues.Count;

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void SetLink(in PeerEvent link)
    {
        if (configuration.PlaceOf(link.From) is >= 0 and var place)
        {
            (_isUp[place], _isSilent[place]) = (link.Kind == PeerEventKind.LinkUp, false);
            _levels[place] = link.FeatureLevel;
            _takesConditions[place] = _isUp[place] && link.FeatureLevel >= LinkLevel.ConditionalAccepts;
            Reachable = Updated(Reachable, level: 0);
            AnswerAges = Updated(AnswerAges, LinkLevel.Ages);
            AnswerDigests = Updated(AnswerDigests, LinkLevel.Digests);
            TakeKnownValues = Updated(TakeKnownValues, LinkLevel.Flow);

            MemberSet Updated(MemberSet peers, uint level) => _isUp[place] && _levels[place] >= level
                ? peers.With(place)
                : MemberSet.Empty.With(place).ComplementIn(peers);
        }
    }

    /// <summary>
    /// Records that a peer has not answered in time. It is not a preferred node until it sends something.
    /// </summary>
    public void MarkSilent(NodeId peer) => _isSilent[configuration.PlaceOf(peer)] = true;

    /// <summary>Records that a peer has sent something.</summary>
    public void Heard(Instant now, NodeId peer)
    {
        if (configuration.PlaceOf(peer) is >= 0 and var place)
        {
            (_isSilent[place], _heardAt[place]) = (false, now);
        }
    }

    /// <summary>Whether a node is a voter, and its link is up.</summary>
    public bool IsUp(NodeId peer) => configuration.PlaceOf(peer) is >= 0 and var place && _isUp[place];

    /// <summary>The <see cref="LinkLevel"/> of a connected peer.</summary>
    public uint LevelOf(NodeId peer) => _levels[configuration.PlaceOf(peer)];

    /// <summary>When a peer has last sent something.</summary>
    public Instant HeardAt(NodeId peer) => _heardAt[configuration.PlaceOf(peer)];

    /// <summary>
    /// Just enough reachable peers to form a quorum with this node. All reads ask the same peers, so that they share
    /// packets. The result contains all peers if too few can be reached.
    /// </summary>
    public MemberSet ChooseQuorum()
    {
        var ownPlace = configuration.PlaceOf(self);
        var own = MemberSet.Empty.With(ownPlace);
        var quorum = own;
        foreach (var candidates in (ReadOnlySpan<MemberSet>)[_preferred, MemberSet.First(_isUp.Length)])
        {
            for (var i = 1; i < _isUp.Length; i++)
            {
                // Each node begins with its successor, so that the nodes ask different peers.
                var place = (ownPlace + i) % _isUp.Length;
                if (candidates.Contains(place) && _isUp[place] && !_isSilent[place])
                {
                    quorum = quorum.With(place);
                    if (configuration.Quorums.IsPhase1Quorum(quorum) && configuration.Quorums.IsPhase2Quorum(quorum))
                    {
                        return own.ComplementIn(quorum);
                    }
                }
            }
        }
        return own.ComplementIn(MemberSet.First(_isUp.Length));
    }

    /// <summary>Records the voters that have completed a read or a repair. Later ones ask them first.</summary>
    public void Prefer(MemberSet answered) => _preferred = answered;

    /// <summary>
    /// The node that should propose the changes of a key while several nodes change it (rendezvous hashing, Thaler and
    /// Ravishankar 1998). If it fails, its keys are spread over all others. Nodes may disagree about the preferred
    /// node. This is safe, but their ballots then compete.
    /// </summary>
    public NodeId PreferredFor(ulong hash)
    {
        var (preferred, highest) = (self, 0UL);
        for (var place = 0; place < _isUp.Length; place++)
        {
            var node = configuration.Voters[place];
            var weight = WeightOf(node, hash);
            if ((node == self || (_isUp[place] && !_isSilent[place])) && weight >= highest && members.IsVoter(node))
            {
                (preferred, highest) = (node, weight);
            }
        }
        return preferred;
    }

    /// <summary>Two nodes agree about this, whatever they know of the others.</summary>
    public bool IsPreferredToSelf(NodeId peer, ulong hash) => WeightOf(peer, hash) > WeightOf(self, hash);

    private static ulong WeightOf(NodeId node, ulong hash) => SplitMix64.Mix(hash ^ node.Number);
}

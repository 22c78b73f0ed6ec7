using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>Which voters can be reached.</summary>
internal sealed class PeerBoard(NodeId self, Configuration configuration)
{
    private readonly bool[] _isUp = new bool[configuration.Voters.Count];
    private readonly bool[] _isSilent = new bool[configuration.Voters.Count];
    private readonly Instant[] _heardAt = new Instant[configuration.Voters.Count];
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

    /// <summary>Whether there are three voters, and both peers are connected.</summary>
    public bool AllowConditionalAccepts => _isUp.Length == 3 && Connected.Count == 2;

    /// <summary>This node and the connected peers.</summary>
    public MemberSet Reachable { get; private set; } = MemberSet.Empty.With(configuration.PlaceOf(self));

    /// <summary>This node, and the connected peers that are not marked as silent.</summary>
    public MemberSet Answering
    {
        get
        {
            var answering = MemberSet.Empty;
            for (var place = 0; place < _isUp.Length; place++)
            {
                answering = Answers(configuration.Voters[place]) ? answering.With(place) : answering;
            }
            return answering;
        }
    }

    /// <summary>The connected peers.</summary>
    public MemberSet Connected { get; private set; }

    /// <summary>Takes a LinkUp or a LinkDown.</summary>
    public void SetLink(in PeerEvent link)
    {
        if (configuration.PlaceOf(link.From) is >= 0 and var place)
        {
            (_isUp[place], _isSilent[place]) = (link.Kind == PeerEventKind.LinkUp, false);
            Reachable = Updated(Reachable);
            Connected = Updated(Connected);

            MemberSet Updated(MemberSet peers) => _isUp[place]
                ? peers.With(place)
                : MemberSet.Empty.With(place).ComplementIn(peers);
        }
    }

    /// <summary>
    /// Records that a peer has not answered in time. It owns no key until it sends something.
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

    /// <summary>Whether a node is this one, or a connected peer that is not marked as silent.</summary>
    public bool Answers(NodeId node) => node == self || (IsUp(node) && !_isSilent[configuration.PlaceOf(node)]);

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
}

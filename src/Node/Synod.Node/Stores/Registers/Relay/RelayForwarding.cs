using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Carries tracked messages around a cut link. A member asks its peers for the messages of each voter that it does not
/// hear. Otherwise each of those messages would disconnect its subscribers.
/// </summary>
internal sealed class RelayForwarding(RelayEnvironment host, List<RelayPeer> peers)
{
    /// <summary>At most one for each pair of peers.</summary>
    private readonly List<(RelayPeer From, RelayPeer To, Instant Until)> _routes = [];

    /// <summary>Call it with each status, because a request lasts only for an election timeout.</summary>
    public void Renew(Instant now)
    {
        _routes.RemoveAll(route => route.Until <= now);
        foreach (var voter in host.Voters())
        {
            if (voter != host.Self && !peers.Exists(peer => peer.Id == voter && peer.Status is not null))
            {
                var request = new RelayItem(RelayItemKind.Unheard, 0, voter.Number, default);
                peers.FindAll(peer => peer.IsLinked && peer.Id != voter).ForEach(peer => peer.Add(request));
            }
        }
    }

    public void TakeRequest(Instant now, RelayPeer asker, RelayItem request)
    {
        if (peers.Find(peer => peer.Id.Number == request.Number) is { } unheard)
        {
            _routes.RemoveAll(route => route.From == unheard && route.To == asker);
            _routes.Add((unheard, asker, now + host.ElectionTimeout));
        }
    }

    public void Forward(RelayPeer sender, in RelayItem message)
    {
        foreach (var (from, to, _) in _routes)
        {
            if (from == sender && to.IsLinked)
            {
                to.Add(message with { Kind = RelayItemKind.Forwarded, Origin = sender.Run });
            }
        }
    }
}

using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Hosting.Machines;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Transport.ZeroMq;

namespace Synod.Server.Running;

/// <summary>Links over libzmq, with the keys of <c>--peer-keys</c>.</summary>
internal sealed class ZeroMqTransport : IZeroMqTransport
{
    public ZeroMqLinks Open(
        NodeSettings node, LinkSettings links, ZeroMqMembers members, Func<PeerLinkOptions, PeerLinkOptions> limit,
        ILoggerFactory loggers)
    {
        var options = new ZeroMqPeersOptions
        {
            Self = links.Record.Node,
            ClusterId = links.Record.ClusterId,
            Incarnation = links.Record.Incarnation,
            Identity = links.Record.Identity,
            Members = members.Endpoints,
            Listen = node.ListenPeerUrl.IsZeroMq ? [node.ListenPeerUrl.ZeroMqEndpoint] : [],
            Keys = KeysOf(members),
        };
        var peers = new ZeroMqPeers((ZeroMqPeersOptions)limit(options), links.Wake, loggers);
        return new ZeroMqLinks(peers, changed => peers.SetMembers(changed.Endpoints, KeysOf(changed)));

        CurveKeys? KeysOf(ZeroMqMembers present) =>
            node.PeerKeysDirectory is { } path ? PeerKeyDirectory.Read(path, links.Name, present.All) : null;
    }

    public Task<byte[]> AskAsync(
        NodeSettings node, string peer, NodeUrl url, byte[] question, CancellationToken cancellation) =>
        ZeroMqInquiry.AskAsync(url.ZeroMqEndpoint, question, KeysFor(node, peer), cancellation);

    public ICollection<string> NamesWithKeys(string directory) => PeerKeyDirectory.NamesIn(directory);

    private static (string, string, string)? KeysFor(NodeSettings node, string peer)
    {
        if (node.PeerKeysDirectory is not { } directory)
        {
            return null;
        }
        var own = new InitialMember(new NodeId(1), node.Name, []);
        var other = new InitialMember(new NodeId(2), peer, []);
        var keys = PeerKeyDirectory.Read(directory, node.Name, [own, other]);
        return (keys.SecretKey, keys.Members[own.Id], keys.Members[other.Id]);
    }
}

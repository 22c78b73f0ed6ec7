using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;

namespace Synod.Hosting.Machines;

/// <summary>
/// ZeroMQ between members. Only the server contains it, and hands it to the host. Its methods throw a
/// <see cref="PeerLinksException"/> if libzmq fails, and a <see cref="NodeStartException"/> if a key is missing.
/// </summary>
internal interface IZeroMqTransport
{
    /// <summary>Creates the links. <paramref name="limit"/> returns their options with the node's limits.</summary>
    ZeroMqLinks Open(
        NodeSettings node, LinkSettings links, ZeroMqMembers members, Func<PeerLinkOptions, PeerLinkOptions> limit,
        ILoggerFactory loggers);

    /// <summary>Sends one question to a peer at this address, without a link.</summary>
    Task<byte[]> AskAsync(NodeSettings node, string peer, NodeUrl url, byte[] question, CancellationToken cancellation);

    /// <summary>The names of the members that have a public key in this directory.</summary>
    ICollection<string> NamesWithKeys(string directory);
}

/// <param name="Endpoints">The addresses of this node and of the members that it reaches over ZeroMQ.</param>
/// <param name="All">All members, whose names select the keys.</param>
internal sealed record ZeroMqMembers(IReadOnlyDictionary<NodeId, string> Endpoints, IReadOnlyList<InitialMember> All);

internal sealed record ZeroMqLinks(IPeerLinks Peers, Action<ZeroMqMembers> SetMembers);

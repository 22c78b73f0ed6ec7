using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Machines;
using Synod.Node.Settings;

namespace Synod.Node.Cluster;

/// <summary>The report of a node, or the reason why there is none.</summary>
internal sealed record InquiryAnswer(ClusterMember From, ClusterReport? Report, string Problem)
{
    /// <summary>The machine runs, but no process listens at the address.</summary>
    public bool IsPortClosed { get; init; }

    /// <summary>The answer as it came; empty if there is none.</summary>
    public ReadOnlyMemory<byte> Bytes { get; init; }
}

/// <summary>Asks other nodes about their cluster, without being connected to them as a member.</summary>
internal sealed class ClusterInquiry(NodeSetup setup)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The other members that the settings name.</summary>
    public IEnumerable<ClusterMember> InitialPeers =>
        setup.Settings.InitialCluster.Where(member => member.Name != setup.Settings.Name);

    /// <summary>Gives a member its present address. With discovery, a stored list can have an old one.</summary>
    public Func<MemberEntry, MemberEntry> Locate { get; set; } = static member => member;

    public static IEnumerable<ClusterMember> AddressesOf(IEnumerable<MemberEntry> members) => members.SelectMany(
        static m => NodeUrl.TryParsePeer(m.PeerUrl, out var url, out _) ? [new ClusterMember(m.Name, url)]
            : Array.Empty<ClusterMember>());

    /// <summary>
    /// The initial peers that a node with this list may ask. The settings can be older than the move to TLS or to keys.
    /// A stranger at such an address could answer with any list, and the node would adopt it.
    /// </summary>
    public IEnumerable<ClusterMember> InitialPeersBeside(MemberList? list) =>
        list is not null && AddressesOf(list.Members).All(IsAuthenticated)
            ? InitialPeers.Where(IsAuthenticated)
            : InitialPeers;

    /// <summary>Asks all nodes at the same time, and returns the first answer that is wanted, or null.</summary>
    public async Task<InquiryAnswer?> FindAsync(
        IEnumerable<ClusterMember> peers, Func<InquiryAnswer, bool> isWanted, CancellationToken cancellation)
    {
        var open = peers.DistinctBy(static peer => peer.PeerUrl).Select(p => AskAsync(p, [], cancellation)).ToList();
        while (open.Count > 0)
        {
            var ended = await Task.WhenAny(open);
            cancellation.ThrowIfCancellationRequested(); // Otherwise the caller would take the node for silent.
            open.Remove(ended);
            if (await ended is var answer && isWanted(answer))
            {
                return answer;
            }
        }
        return null;
    }

    /// <param name="peer">The node.</param>
    /// <param name="ownReport">What this node tells it, or nothing.</param>
    /// <param name="cancellation">Ends the wait; the answer then has no report.</param>
    public async Task<InquiryAnswer> AskAsync(ClusterMember peer, byte[] ownReport, CancellationToken cancellation)
    {
        using var limit = new Deadline(setup.Machine, AnswerTimeout, cancellation);
        try
        {
            var answer = await setup.Network.AskAsync(peer, ownReport, limit.Token);
            return new InquiryAnswer(peer, ClusterReport.Read(answer), "it belongs to no cluster yet")
            {
                Bytes = answer,
            };
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return new InquiryAnswer(peer, null, e is IOException ? e.Message : "no answer")
            {
                IsPortClosed = e is PortClosedException,
            };
        }
    }

    private bool IsAuthenticated(ClusterMember peer) =>
        peer.PeerUrl.IsZeroMq ? setup.Settings.PeerKeysDirectory is not null : peer.PeerUrl.IsTls;
}

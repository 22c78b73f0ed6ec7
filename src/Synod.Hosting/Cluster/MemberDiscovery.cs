using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Hosting.Logging;
using Synod.Paxos;
using Synod.Transport.ZeroMq;

namespace Synod.Hosting.Cluster;

/// <summary>
/// Keeps the links in line with the member list, and exchanges lists with members that are not connected. A node that
/// has missed a change cannot connect to members that it does not know, and a removed node is refused by all.
/// </summary>
internal sealed class MemberDiscovery(
    NodeHostOptions options, InitialMember self, ClusterInquiry inquiry, ILogger log) : IAsyncDisposable
{
    /// <summary>By default this is longer than a round of inquiries in which a member is silent.</summary>
    private const int FoundingWaitElectionTimeouts = 5;

    /// <summary>A quorum admits an empty directory in less time, even if it must elect a leader.</summary>
    private const int AdmissionWaitElectionTimeouts = 5;

    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<MemberList> _former = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;
    private volatile MemberBoard? _board;
    private volatile string? _linkProblem;

    /// <summary>The member list has changed. Any thread may call it.</summary>
    public void Wake() => _changes.Writer.TryWrite(true);

    /// <summary>Answers another node's inquiry, and takes the list in it.</summary>
    public byte[] Answer(byte[] report)
    {
        Take(ClusterReport.Read(report));
        return _board is { } board ? ClusterReport.Write(board) : [];
    }

    /// <summary>
    /// The members to which this node can have links. A new member without a key is left out, because it must not
    /// keep the node from starting.
    /// </summary>
    public List<InitialMember> Reachable(MemberList list)
    {
        var named = options.PeerKeysDirectory is { } keys ? PeerKeyDirectory.NamesIn(keys) : null;
        var hasKey = list.Members.Where(m => m.Id != self.Id).ToLookup(m => named?.Contains(m.Name) != false);
        Report(!hasKey.Contains(false) ? null
            : $"{options.PeerKeysDirectory} has no public key of {string.Join(", ", hasKey[false])}; create it with "
                + "synod keys, and add the member by its name with synod member add");
        return [self, .. hasKey[true].Select(ClusterIdentity.ToInitial)];
    }

    public void Start(StateMachineNode node, PeerLinks links, DataIdentity identity, Action<string> fault)
    {
        _board = node.Membership;
        _running = Task.WhenAll(
            GuardAsync(UpdateLinksAsync(links), fault), GuardAsync(AskAsync(node, links), fault),
            GuardAsync(WarnUnlessAdmittedAsync(identity), fault));
    }

    /// <summary>
    /// Lets an empty sole founder wait for an inquiry, before its first turn. Its cluster may have grown
    /// before it lost its disk. It would then acknowledge writes as a second cluster, without users. A node that other
    /// machines cannot reach starts at once.
    /// </summary>
    /// <returns>The list of the running cluster; null if the node can go on with its start.</returns>
    public async Task<MemberList?> AwaitFormerClusterAsync(CancellationToken cancellation)
    {
        if (_board!.List is not null || options.PeersInMemory is not null || options.InitialCluster is not [var alone]
            || alone.PeerUrl is { SocketFile: not null } or { Host: "localhost" or "127.0.0.1" or "::1" })
        {
            return null;
        }
        try
        {
            return await _former.Task.WaitAsync(options.ElectionTimeout * FoundingWaitElectionTimeouts, cancellation)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null; // This is the usual first start.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private static async Task GuardAsync(Task loop, Action<string> fault)
    {
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (loop.Exception is { } broken)
        {
            fault($"the links cannot follow the member list: {broken.InnerException}");
        }
    }

    private async Task UpdateLinksAsync(PeerLinks links)
    {
        await foreach (var _ in _changes.Reader.ReadAllAsync(_stop.Token).ConfigureAwait(false))
        {
            try
            {
                links.SetMembers(Reachable(_board!.List!));
            }
            catch (Exception e) when (
                e is NodeStartException or ZeroMqException or IOException or UnauthorizedAccessException)
            {
                Report(e.Message);
            }
        }
    }

    private async Task AskAsync(StateMachineNode node, PeerLinks links)
    {
        while (true)
        {
            await Task.Delay(AskEvery, _stop.Token).ConfigureAwait(false);
            if (_linkProblem is not null)
            {
                Wake(); // The operator may have added the missing key.
            }
            var absent = _board!.List?.Members.Where(m => m.Id != self.Id && !links.IsUp(m.Id, PeerLane.Control));
            var peers = ClusterInquiry.AddressesOf(absent ?? [])
                .Concat(node.Status.Leader == NodeId.None ? inquiry.InitialPeersBeside(_board.List) : []).ToList();
            var own = peers.Count > 0 ? ClusterReport.Write(_board) : [];
            // The links log why a peer cannot be reached, so answers without a report are not logged again.
            await foreach (var answer in inquiry.AskAsync(peers, own, _stop.Token).ConfigureAwait(false))
            {
                Take(answer.Report);
            }
        }
    }

    /// <summary>An empty directory waits for a quorum without a limit. The operator must learn why.</summary>
    private async Task WarnUnlessAdmittedAsync(DataIdentity identity)
    {
        bool isKnown;
        do
        {
            isKnown = _board!.List is not null; // The wait counts from the moment at which the cluster is found.
            await Task.Delay(options.ElectionTimeout * AdmissionWaitElectionTimeouts, _stop.Token)
                .ConfigureAwait(false);
        }
        while (!isKnown);
        if (_board.List!.Find(self.Id) is { } own && own.Identity != identity)
        {
            log.WaitingForCluster("this data directory is new, and only a majority of the members can refill it. "
                + $"Start the other members. {ClusterJoin.RecoveryAdvice}");
        }
    }

    private void Take(ClusterReport? report)
    {
        if (report is not null)
        {
            _board?.Offer(report.List);
            if (report.List.ClusterId == ClusterIdentity.IdOf(options))
            {
                _former.TrySetResult(report.List);
            }
        }
    }

    private void Report(string? problem)
    {
        if (problem is not null && problem != _linkProblem)
        {
            log.LinksIncomplete(problem);
        }
        _linkProblem = problem;
    }
}

using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting.Discovery;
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

    /// <summary>
    /// A closed port is asked more often, so that a founder that starts there soon learns of its cluster.
    /// </summary>
    private static readonly TimeSpan AskClosedPortEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Members on the same machine need no more time to call a founder.</summary>
    private static readonly TimeSpan LocalFoundingWait = 3 * AskClosedPortEvery;

    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<MemberList> _former = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<MemberList> _later = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;
    private volatile MemberBoard? _board;
    private volatile string? _linkProblem;

    /// <summary>Replaces the inquiries in a cluster whose instances find each other; otherwise null.</summary>
    public InstanceWatch? Instances { get; init; }

    /// <summary>The member list has changed. Any thread may call it.</summary>
    public void Wake() => _changes.Writer.TryWrite(true);

    /// <summary>Answers another node's inquiry, and takes the list in it.</summary>
    public byte[] Answer(byte[] report)
    {
        if (Instances?.Answer(report) is { } greeting)
        {
            return greeting;
        }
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
        return [self, .. hasKey[true].Select(m => ClusterIdentity.ToInitial(Instances?.Locate(m) ?? m))];
    }

    public void Start(StateMachineNode node, PeerLinks links, DataIdentity identity, Action<string> fault)
    {
        _board = node.Membership;
        Instances?.ListHeard += Hear;
        _running = Task.WhenAll(
            GuardAsync(UpdateLinksAsync(links), fault),
            GuardAsync(Instances?.RunAsync(node, links, Wake, fault, _stop.Token) ?? AskAsync(node, links), fault),
            GuardAsync(RetryLinksAsync(), fault), GuardAsync(WarnUnlessAdmittedAsync(identity), fault));
    }

    /// <summary>
    /// Lets an empty founder wait for an inquiry, before its first turn. Its cluster may have grown before all founders
    /// lost their disks. They would then acknowledge writes as a second cluster, without users.
    /// </summary>
    /// <returns>The list of the running cluster; null if the node can go on with its start.</returns>
    public Task<MemberList?> AwaitFormerClusterAsync(CancellationToken cancellation) =>
        AwaitCallAsync(_board!.List is null && Instances is null ? _former.Task : null, cancellation);

    /// <summary>See <see cref="JoinRules.AwaitsLaterMembers"/>. Call it before the node's first turn.</summary>
    /// <returns>A later list of this cluster; null if the node can go on with its start.</returns>
    public Task<MemberList?> AwaitLaterMembersAsync(CancellationToken cancellation) =>
        AwaitCallAsync(JoinRules.AwaitsLaterMembers(_board!.List) ? _later.Task : null, cancellation);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private static bool IsLocal(NodeUrl url) =>
        url is { SocketFile: not null } or { Host: "localhost" or "127.0.0.1" or "::1" };

    private static async Task GuardAsync(Task loop, Action<string> fault)
    {
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (loop.Exception is { } broken)
        {
            fault($"the links cannot follow the member list: {broken.InnerException}");
        }
    }

    private async Task<MemberList?> AwaitCallAsync(Task<MemberList>? call, CancellationToken cancellation)
    {
        if (call is null || options.PeersInMemory is not null)
        {
            return null;
        }
        var wait = options.InitialCluster.All(static founder => IsLocal(founder.PeerUrl))
            ? LocalFoundingWait
            : options.ElectionTimeout * FoundingWaitElectionTimeouts;
        if (wait > LocalFoundingWait)
        {
            log.WaitingForCall(wait.TotalSeconds);
        }
        try
        {
            return await call.WaitAsync(wait, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null; // This is the usual start.
        }
    }

    private void Hear(MemberList list)
    {
        if (JoinRules.IsLater(list, _board?.List))
        {
            _later.TrySetResult(list);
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

    /// <summary>Each absent member has inquiries of its own, so that a silent one delays no other.</summary>
    private async Task AskAsync(StateMachineNode node, PeerLinks links)
    {
        Dictionary<NodeUrl, Task> asking = [];
        while (true)
        {
            await Task.Delay(AskClosedPortEvery, _stop.Token).ConfigureAwait(false);
            foreach (var (url, ended) in asking.Where(static pair => pair.Value.IsCompleted).ToList())
            {
                asking.Remove(url);
                await ended.ConfigureAwait(false);
            }
            var absent = _board!.List?.Members.Where(m => m.Id != self.Id && !links.IsUp(m.Id, PeerLane.Control));
            var peers = ClusterInquiry.AddressesOf(absent ?? [])
                .Concat(node.Status.Leader == NodeId.None ? inquiry.InitialPeersBeside(_board.List) : []);
            foreach (var peer in peers.Where(peer => !asking.ContainsKey(peer.PeerUrl)))
            {
                asking[peer.PeerUrl] = AskAsync(peer, _stop.Token);
            }
        }
    }

    private async Task AskAsync(ClusterMember peer, CancellationToken stop)
    {
        var pause = Task.Delay(AskEvery, stop);
        // The links log why a peer cannot be reached, so answers without a report are not logged again.
        await foreach (var answer in inquiry.AskAsync([peer], ClusterReport.Write(_board!), stop).ConfigureAwait(false))
        {
            Take(answer.Report);
            pause = answer.IsPortClosed ? Task.CompletedTask : pause;
        }
        await pause.ConfigureAwait(false);
    }

    /// <summary>The operator may add a missing key at any time.</summary>
    private async Task RetryLinksAsync()
    {
        while (true)
        {
            await Task.Delay(AskEvery, _stop.Token).ConfigureAwait(false);
            if (_linkProblem is not null)
            {
                Wake();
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
            Hear(report.List);
            _board?.Offer(report.List, report.HasQuorumWithout(self.Id));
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

using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Discovery;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node.Cluster;

/// <summary>
/// Keeps the links in line with the member list, and exchanges lists with members that are not connected. A node that
/// has missed a change cannot connect to members that it does not know, and a removed node is refused by all.
/// </summary>
internal sealed class MemberDiscovery(
    NodeSetup setup, InitialMember self, DataIdentity identity, ClusterInquiry inquiry, NodeFault fault)
    : IAsyncDisposable
{
    /// <summary>A quorum admits an empty directory in less time, even if it must elect a leader.</summary>
    private const int AdmissionWaitElectionTimeouts = 5;

    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A closed port is asked more often, so that a founder that starts there soon learns of its cluster.
    /// </summary>
    private static readonly TimeSpan AskClosedPortEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Members on the same machine need no more time to call a founder.</summary>
    private static readonly TimeSpan LocalFoundingWait = 3 * AskClosedPortEvery;

    private readonly Machine _machine = setup.Machine;
    private readonly Signal _changes = new();
    private readonly Loops _loops =
        new(setup.Machine, e => fault.Raise($"the links cannot follow the member list: {e}"));
    private readonly Call _former = new();
    private readonly Call _later = new();
    private readonly Lock _hearing = new();
    private volatile MemberBoard? _board;
    private volatile MemberList? _laterList;
    private volatile string? _linkProblem;

    /// <summary>Replaces the inquiries in a cluster whose instances find each other; otherwise null.</summary>
    public InstanceWatch? Instances { get; } =
        setup.Settings.Discovery is null ? null : new InstanceWatch(setup, identity, fault);

    /// <summary>The newest list of this cluster that another node has shown beyond the own one, or null.</summary>
    public MemberList? LaterList => _laterList;

    /// <summary>How long a node that knows no other member waits for a call.</summary>
    public static TimeSpan CallWaitOf(NodeSettings settings) =>
        settings.InitialCluster.All(static founder => IsLocal(founder.PeerUrl))
            ? LocalFoundingWait
            : settings.CallTimeout;

    /// <summary>The member list has changed. Any thread may call it.</summary>
    public void Wake() => _changes.Set();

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
        var named = setup.Network.NamesWithKeys();
        var hasKey = list.Members.Where(m => m.Id != self.Id).ToLookup(m => named?.Contains(m.Name) != false);
        Report(!hasKey.Contains(false) ? null
            : $"{setup.Settings.PeerKeysDirectory} has no public key of {string.Join(", ", hasKey[false])}; create "
                + "it with synod keys, and add the member by its name with synod member add");
        return [self, .. hasKey[true].Select(m => (Instances?.Locate(m) ?? m).ToInitial())];
    }

    public void Start(StateMachineNode node, IMemberLinks links)
    {
        _board = node.Membership;
        Instances?.ListHeard += Hear;
        inquiry.Locate = member => Instances?.Locate(member) ?? member;
        _loops.Start(stop => UpdateLinksAsync(links, stop));
        _loops.Start(WarnUnlessAdmittedAsync);
        _loops.Repeat(AskEvery, RetryLinks);
        if (setup.Network.HasInquiries)
        {
            _loops.Start(stop => Instances?.RunAsync(node, links, Wake, stop) ?? AskAsync(node, links, stop));
        }
    }

    /// <summary>
    /// Lets an empty founder wait for an inquiry, before its first turn. Its cluster may have grown before all founders
    /// lost their disks. They would then acknowledge writes as a second cluster, without users.
    /// </summary>
    /// <returns>The list of the running cluster; null if the node can go on with its start.</returns>
    public Task<MemberList?> AwaitFormerClusterAsync(CancellationToken cancellation) =>
        AwaitCallAsync(_board!.List is null && Instances is null ? _former : null, cancellation);

    /// <summary>See <see cref="JoinRules.AwaitsLaterMembers"/>. Call it before the node's first turn.</summary>
    /// <returns>A later list of this cluster; null if the node can go on with its start.</returns>
    public Task<MemberList?> AwaitLaterMembersAsync(CancellationToken cancellation) =>
        AwaitCallAsync(JoinRules.AwaitsLaterMembers(_board!.List) ? _later : null, cancellation);

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private static bool IsLocal(NodeUrl url) =>
        url is { SocketFile: not null } or { Host: "localhost" or "127.0.0.1" or "::1" };

    private async Task<MemberList?> AwaitCallAsync(Call? call, CancellationToken cancellation)
    {
        if (call is null || !setup.Network.HasInquiries)
        {
            return null;
        }
        var wait = CallWaitOf(setup.Settings);
        if (wait > LocalFoundingWait)
        {
            setup.Log.WaitingForCall(wait.TotalSeconds);
        }
        using var limit = new Deadline(_machine, wait, cancellation);
        try
        {
            return await call.WaitAsync(limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            RefuseIfCalledByStranger(call);
            return null; // This is the usual start.
        }
    }

    /// <summary>The caller can be a true member, so this node must not go on as a second cluster.</summary>
    private void RefuseIfCalledByStranger(Call call)
    {
        if (setup.Network.ListOfStranger is { } list
            && (call == _former ? list.ClusterId == setup.Settings.ClusterId : JoinRules.IsLater(list, _board!.List)))
        {
            throw new NodeStartException(
                "this node's cluster seems to run with other members, whose certificates name no host that this node "
                + "knows. If that cluster lists this node, name its members in --initial-cluster, and start this node "
                + "with an empty directory and --initial-cluster-state existing");
        }
    }

    private void Hear(MemberList list)
    {
        if (JoinRules.IsLater(list, _board?.List))
        {
            _later.Offer(list);
            lock (_hearing)
            {
                if (_laterList is null || JoinRules.IsLater(list, _laterList))
                {
                    _laterList = list;
                }
            }
        }
    }

    private async Task UpdateLinksAsync(IMemberLinks links, CancellationToken stop)
    {
        while (true)
        {
            await _changes.WaitAsync(stop);
            try
            {
                links.SetMembers(Reachable(_board!.List!));
            }
            catch (Exception e) when (e is NodeStartException || DiskErrors.IsFailure(e))
            {
                Report(e.Message);
            }
        }
    }

    /// <summary>Each absent member has inquiries of its own, so that a silent one delays no other.</summary>
    private async Task AskAsync(StateMachineNode node, IMemberLinks links, CancellationToken stop)
    {
        Dictionary<NodeUrl, Task> asking = [];
        while (true)
        {
            await _machine.PollAsync(AskClosedPortEvery, () => asking.Count > 0 || PeersToAsk(node, links).Any(), stop);
            foreach (var (url, ended) in asking.Where(static pair => pair.Value.IsCompleted).ToList())
            {
                asking.Remove(url);
                await ended;
            }
            foreach (var peer in PeersToAsk(node, links).Where(peer => !asking.ContainsKey(peer.PeerUrl)))
            {
                asking[peer.PeerUrl] = AskAsync(peer, stop);
            }
        }
    }

    private IEnumerable<ClusterMember> PeersToAsk(StateMachineNode node, IMemberLinks links)
    {
        var absent = _board!.List?.Members.Where(m => m.Id != self.Id && !links.IsUp(m.Id, PeerLane.Control));
        return ClusterInquiry.AddressesOf(absent ?? [])
            .Concat(node.Status.Leader == NodeId.None ? inquiry.InitialPeersBeside(_board.List) : []);
    }

    private async Task AskAsync(ClusterMember peer, CancellationToken stop)
    {
        var next = _machine.Now + AskEvery;
        // The links log why a peer cannot be reached, so answers without a report are not logged again.
        var answer = await inquiry.AskAsync(peer, ClusterReport.Write(_board!), stop);
        Take(answer.Report);
        if (!answer.IsPortClosed && next - _machine.Now is var rest && rest > TimeSpan.Zero)
        {
            await _machine.DelayAsync(rest, stop);
        }
    }

    /// <summary>The operator may add a missing key at any time.</summary>
    private void RetryLinks()
    {
        if (_linkProblem is not null)
        {
            Wake();
        }
    }

    /// <summary>An empty directory waits for a quorum without a limit. The operator must learn why.</summary>
    private async Task WarnUnlessAdmittedAsync(CancellationToken stop)
    {
        bool isKnown;
        do
        {
            isKnown = _board!.List is not null; // The wait counts from the moment at which the cluster is found.
            await _machine.DelayAsync(setup.Settings.ElectionTimeout * AdmissionWaitElectionTimeouts, stop);
        }
        while (!isKnown);
        if (_board.List!.Find(self.Id) is { } own && own.Identity != identity)
        {
            setup.Log.WaitingForCluster("this data directory is new, and only a majority of the members can refill it. "
                + $"Start the other members. {Refill.RecoveryAdvice}");
        }
    }

    private void Take(ClusterReport? report)
    {
        if (report is not null)
        {
            Hear(report.List);
            _board?.Offer(report.List, report.HasQuorumWithout(self.Id));
            if (report.List.ClusterId == setup.Settings.ClusterId)
            {
                _former.Offer(report.List);
            }
        }
    }

    private void Report(string? problem)
    {
        if (problem is not null && problem != _linkProblem)
        {
            setup.Log.LinksIncomplete(problem);
        }
        _linkProblem = problem;
    }

    /// <summary>The first list that a caller brings.</summary>
    private sealed class Call
    {
        private readonly Signal _arrived = new();
        private MemberList? _list;

        public void Offer(MemberList list)
        {
            Interlocked.CompareExchange(ref _list, list, null);
            _arrived.Set();
        }

        public async Task<MemberList> WaitAsync(CancellationToken cancellation)
        {
            await _arrived.WaitAsync(cancellation);
            return _list!;
        }
    }
}

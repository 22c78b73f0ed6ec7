using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Limits;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Storage.Identity;

namespace Synod.Node.Cluster;

/// <summary>
/// Of two processes of one member, only the one at the member's address may have links. Otherwise they would replace
/// each other's connections, and the second could take the vote. See docs/decisions/0041.
/// </summary>
internal sealed class AddressCheck(NodeSetup setup, ClusterInquiry inquiry, DirectoryRecord record, NodeFault fault)
    : IAsyncDisposable
{
    /// <summary>The last reports of a process that has ended can arrive late, so one rise proves nothing.</summary>
    private const int RisesMin = 3;

    private static readonly TimeSpan RiseWithin = ProgressGate.RepeatEvery * 1.5;
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarnEvery = TimeSpan.FromSeconds(30);

    private readonly Machine _machine = setup.Machine;
    private readonly Loops _loops = new(setup.Machine, e => fault.Raise($"the peer address cannot be checked: {e}"));
    private readonly IReadOnlyList<MemberEntry> _members = MemberListCodec.Read(record.MemberList)?.Members
        ?? [.. setup.Settings.Founders.Select(founder => founder.ToEntry(record.ClusterId))];

    private volatile AddressClaim _claim = new(record.ClusterId, record.Node, (ulong)record.Identity.Bits, 0);

    private enum Holder
    {
        Unknown,
        ThisProcess,
        OtherProcess,
    }

    /// <summary>Returns null for other inquiries. Any thread may call it.</summary>
    public byte[]? Answer(byte[] asked) => AddressClaim.Read(asked) is null ? null : _claim.Write();

    /// <summary>Waits while this process is the second one. Call it before the links open.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (AddressInDoubt(_members) is not { } address)
        {
            return;
        }
        _claim = _claim with { Run = _machine.NextRandom() | 1 };
        using var patience = new Deadline(_machine, setup.Settings.ElectionTimeout, cancellation);
        var counting = CountReportsAsync(cancellation);
        var holder = await AskAsync(address, patience.Token);
        var reports = await counting;
        if (holder == Holder.Unknown)
        {
            holder = await AskPeersAsync(reports, cancellation);
        }
        if (holder == Holder.OtherProcess)
        {
            await WaitAsync(address, cancellation);
        }
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Keeps asking a silent address, because the member can have been in a restart.</summary>
    public void Watch(MemberBoard board) => _loops.Start(async stop =>
    {
        while (_claim.Run != 0 && AddressInDoubt(board.List?.Members ?? _members) is { } address)
        {
            var holder = await AskAsync(address, stop);
            if (holder == Holder.OtherProcess)
            {
                fault.Raise(StopText(address, await OwnUrlAsync(address, stop)));
            }
            if (holder != Holder.Unknown)
            {
                return;
            }
            await _machine.DelayAsync(AskEvery, stop);
        }
    });

    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    private static string StopText(ClusterMember address, NodeUrl own) =>
        $"another process runs as {address.Name} at its address {address.PeerUrl}, so this one at {own} stops. Do not "
        + "start it again with a copy of this data directory";

    /// <summary>Null if this process binds the member's address itself, or has no peers to disturb.</summary>
    private ClusterMember? AddressInDoubt(IReadOnlyList<MemberEntry> members)
    {
        var own = ClusterInquiry.AddressesOf(members.Where(member => member.Id == record.Node)).FirstOrDefault();
        if (own is null || members.Count == 1 || !setup.Network.HasInquiries)
        {
            return null;
        }
        var listens = setup.Settings.ListenPeerUrl;
        var isBound = listens.Port == own.PeerUrl.Port && listens.SocketFile == own.PeerUrl.SocketFile
            && (listens.IsWildcard ? setup.Network.IsOwnHost(own.PeerUrl.Host) : listens.Host == own.PeerUrl.Host);
        return isBound ? null : own with { Name = setup.Settings.Name };
    }

    private async Task<Holder> AskAsync(ClusterMember address, CancellationToken cancellation)
    {
        var answer = AddressClaim.Read((await inquiry.AskAsync(address, _claim.Write(), cancellation)).Bytes);
        if (answer is null || answer.ClusterId != _claim.ClusterId || answer.Member != _claim.Member)
        {
            return Holder.Unknown;
        }
        if (IsOtherInstance(answer.Directory))
        {
            return Holder.Unknown;
        }
        return answer.Run == _claim.Run ? Holder.ThisProcess : Holder.OtherProcess;
    }

    /// <summary>With discovery, a new instance can get both the address and the number of a removed one.</summary>
    private bool IsOtherInstance(ulong directory) =>
        setup.Settings.Discovery is not null && directory != _claim.Directory;

    /// <summary>Finds an original to which this process has no route: its reports keep reaching the peers.</summary>
    private async Task<Holder> AskPeersAsync(ulong[] reports, CancellationToken cancellation)
    {
        for (var rises = 0; reports.Any(static count => count > 0); rises++)
        {
            if (rises == RisesMin)
            {
                return Holder.OtherProcess;
            }
            await _machine.DelayAsync(RiseWithin, cancellation);
            var later = await CountReportsAsync(cancellation);
            reports = [.. reports.Zip(later, static (before, now) => before > 0 && now > before ? now : 0)];
        }
        return Holder.Unknown;
    }

    /// <summary>For each peer, the reports on its link to this member.</summary>
    private async Task<ulong[]> CountReportsAsync(CancellationToken cancellation)
    {
        using var patience = new Deadline(_machine, setup.Settings.ElectionTimeout, cancellation);
        var peers = ClusterInquiry.AddressesOf(_members.Where(each => each.Id != record.Node).Select(inquiry.Locate));
        var answers = await Task.WhenAll(
            peers.Select(peer => inquiry.AskAsync(peer, LinkedProcesses.QuestionOf(_claim), patience.Token)));
        var links = answers.Select(static answer => LinkedProcesses.Read(answer.Bytes));
        return [.. links.Select(link => IsOtherInstance(link.Directory) ? 0 : link.Reports)];
    }

    /// <summary>
    /// Waits until the address leads to this process, as a host name does after a move. Silence is not enough, because
    /// the member may restart. An instance with discovery never gets that address, so it stops.
    /// </summary>
    private async Task WaitAsync(ClusterMember address, CancellationToken cancellation)
    {
        var own = await OwnUrlAsync(address, cancellation);
        if (setup.Settings.Discovery is not null)
        {
            await ReportAsync(own, cancellation);
            throw new NodeStartException(StopText(address, own));
        }
        await using var port = OpenPort();
        port.Start();
        var warnAt = _machine.Now;
        do
        {
            if (_machine.Now >= warnAt)
            {
                warnAt = _machine.Now + WarnEvery;
                setup.Log.DuplicateWaits(address.Name, address.PeerUrl, own);
            }
            await ReportAsync(own, cancellation);
            await _machine.DelayAsync(AskEvery, cancellation);
        }
        while (await AskAsync(address, cancellation) != Holder.ThisProcess);
    }

    private async Task ReportAsync(NodeUrl own, CancellationToken cancellation)
    {
        var report = (_claim with { WaitsAt = own }).Write();
        await Task.WhenAll(
            ClusterInquiry.AddressesOf(_members).Select(peer => inquiry.AskAsync(peer, report, cancellation)));
    }

    /// <summary>Creates links without other members, which only answer claims.</summary>
    private IMemberLinks OpenPort()
    {
        var name = setup.Settings.Name;
        var port = setup.Network.OpenLinks(new LinkSettings(
            name, record, new MemoryBudget(_machine.MemoryBytes), static () => { }, static () => { },
            asked => Answer(asked) ?? []));
        port.SetMembers([_members.Single(member => member.Id == record.Node).ToInitial() with { Name = name }]);
        return port;
    }

    private async Task<NodeUrl> OwnUrlAsync(ClusterMember address, CancellationToken cancellation)
    {
        var url = setup.Settings.ListenPeerUrl;
        if (!url.IsWildcard || address.PeerUrl.SocketFile is not null)
        {
            return url;
        }
        var host = await setup.Network.OwnHostTowardsAsync(address.PeerUrl.ToString(), cancellation);
        return url with { Host = host ?? url.Host };
    }
}

using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Cluster;

/// <summary>Finds this node's place in a running cluster, for a data directory that is new or damaged.</summary>
internal sealed class ClusterJoin(NodeSetup setup, ClusterInquiry inquiry)
{
    /// <summary>What an operator can do if the members that should refill this node have no quorum.</summary>
    public const string RecoveryAdvice = "If their data is lost too, build a new cluster from an intact member "
        + "(synod recover --from-node DIR) or from a backup (synod restore FILE)";

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    private readonly NodeSettings _settings = setup.Settings;
    private readonly Machine _machine = setup.Machine;

    /// <summary>Opens the directory of group 0. It asks other nodes only if directory and settings do not suffice.</summary>
    /// <exception cref="NodeStartException">The cluster does not answer, or does not expect this node.</exception>
    /// <exception cref="DirectoryRefusedException">The directory is damaged, or is not this member's.</exception>
    public async Task<NodeDirectory> OpenAsync(IDataFiles files, CancellationToken cancellation)
    {
        var founder = NodeDirectory.NewRecord(_machine, _settings);
        var record = new DataDirectory(files.OpenDisk()).Record;
        if (MemberListCodec.Read(record?.MemberList ?? default) is not null)
        {
            return NodeDirectory.Open(_machine, files, record! with { Name = _settings.Name });
        }
        if (record is { Active: true } && record.ClusterId != founder.ClusterId
            && await FindListOfAsync(record, cancellation) is { } list)
        {
            // The members changed while this node was down, and the operator has updated its settings.
            var directory = NodeDirectory.Open(_machine, files, record with { Name = _settings.Name });
            directory.Save(record with { MemberList = MemberListCodec.Write(list) });
            return directory;
        }
        if (record is null && NodeDirectory.HasRemains(_machine.Files, files.Path))
        {
            return await JoinAsync(
                files,
                problem => $"{files.Path} has files of a member, but no identity, so it founds no cluster. And no "
                    + $"cluster admits this node: {problem}. To found a new cluster, move these files away",
                cancellation);
        }
        if (_settings.ExpectsExistingCluster && record is not { Active: true }
            && (record?.ClusterId != founder.ClusterId
                || await IsFounderByMistakeAsync(files, founder, cancellation)))
        {
            var remedy = record is null
                ? "Only if the cluster has never run, run synod init for each founder"
                : $"{files.Path} was prepared with another --initial-cluster or token than this start has. Correct "
                    + "the settings. Or, only if the cluster has never run, empty it and run synod init again";
            return await JoinAsync(
                files,
                problem => $"--initial-cluster-state is existing, but no cluster admits this node: {problem}. {remedy}",
                cancellation);
        }
        return NodeDirectory.Open(_machine, files, founder);
    }

    /// <summary>
    /// Replaces damaged files by an empty directory that asks to be admitted. It does so only when the other members
    /// have a quorum. Otherwise these files may be the best copy that is left.
    /// </summary>
    /// <param name="damaged">The damaged store; null for the identity of the data directory.</param>
    /// <param name="damage">What recovery has found.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NodeStartException">The other members have no quorum. No file has changed.</exception>
    public async Task RepairAsync(StoreName? damaged, Exception damage, CancellationToken cancellation)
    {
        using var files = _machine.Files.Lock(_settings.DataDirectory);
        setup.Log.DamageFound(damaged is { } store ? $"{store}: {damage.Message}" : damage.Message);
        var record = IdentityUnlessDamaged(files);
        DirectoryRecord joiner;
        try
        {
            joiner = await AwaitPlaceAsync(record, needsQuorum: true, static problem => problem, cancellation);
        }
        catch (NodeStartException e)
        {
            throw new NodeStartException(
                $"{damage.Message} The node cannot be refilled, and no file was changed: {e.Message}. Start a majority "
                + $"of the members, then this one. {RecoveryAdvice}", damage);
        }
        if (JoinRules.DiscardsGroups(record, damage))
        {
            MoveFurtherLogsAside();
        }
        using var below = damaged is not null && StoreKinds.Of(damaged)!.OwnDirectory(files.Path, damaged) is { } own
            ? _machine.Files.Lock(own)
            : null;
        MoveAside((below ?? files).Path);
        NodeDirectory.Open(_machine, below ?? files, below is null ? joiner : joiner with { MemberList = default });
    }

    private static DirectoryRecord? IdentityUnlessDamaged(IDataFiles files)
    {
        try
        {
            return new DataDirectory(files.OpenDisk()).Record;
        }
        catch (DirectoryRefusedException e) when (e.IsDamage)
        {
            return null; // This is the damage that is being repaired. The settings identify the node instead.
        }
    }

    private async Task<NodeDirectory> JoinAsync(
        IDataFiles files, Func<string, string> refusal, CancellationToken cancellation)
    {
        NodeDirectory.RefuseEtcdData(_machine, files);
        var joiner = await AwaitPlaceAsync(null, needsQuorum: false, refusal, cancellation);
        if (!_machine.Files.IsInMemory && DamagedFiles.AreIn(_machine.Files, files.Path))
        {
            setup.Log.FilesAreForeign();
            MoveAllAside(files);
        }
        return NodeDirectory.Open(_machine, files, joiner);
    }

    /// <summary>Whether a cluster with another id expects this node. A restored snapshot founds its own.</summary>
    private async Task<bool> IsFounderByMistakeAsync(
        IDataFiles files, DirectoryRecord founder, CancellationToken cancellation) =>
        !files.OpenDisk().List().Any(static name => name.StartsWith("snapshot-", StringComparison.Ordinal))
        && await inquiry.FindAsync(
            inquiry.InitialPeers,
            answer => answer.Report?.List is { } list && list.ClusterId != founder.ClusterId
                && Rules.OwnEntry(list, null) is not null,
            cancellation) is not null;

    /// <summary>Group 0 comes last, so that the next start repeats this after a crash.</summary>
    private void MoveAllAside(IDataFiles files)
    {
        MoveFurtherLogsAside();
        MoveAside(files.Path);
    }

    private void MoveFurtherLogsAside() =>
        StoreKinds.OwnDirectories(_machine.Files, _settings.DataDirectory).ForEach(MoveAside);

    private void MoveAside(string directory) => setup.Log.FilesMovedAside(DamagedFiles.MoveAside(_machine, directory));

    private async Task<MemberList?> FindListOfAsync(DirectoryRecord record, CancellationToken cancellation) =>
        (await inquiry.FindAsync(
            inquiry.InitialPeers,
            each => each.Report?.List is { Number: > 1 } list && list.Find(record.Node)?.Identity == record.Identity,
            cancellation))?.Report!.List;

    /// <summary>Asks until a member confirms this node's place, and returns the record of an empty directory.</summary>
    private async Task<DirectoryRecord> AwaitPlaceAsync(
        DirectoryRecord? former, bool needsQuorum, Func<string, string> refusal, CancellationToken cancellation)
    {
        var stored = MemberListCodec.Read(former?.MemberList ?? default);
        var known = stored?.Members.Where(m => m.Id != former!.Node);
        var peers = ClusterInquiry.AddressesOf(known ?? []).Concat(inquiry.InitialPeersBeside(stored)).ToList();
        var takesCalls = former is null && setup.Network.HasInquiries && _settings.Discovery is null;
        var patience = peers.Count > 0 ? _settings.JoinTimeout : takesCalls ? _settings.CallTimeout : TimeSpan.Zero;
        var problem = "--initial-cluster names no other member";
        await using var calls = new CallPort(setup, report => Rules.Follows(report, _settings.ClusterId, needsQuorum));
        for (var end = _machine.Now + patience; _machine.Now < end;)
        {
            var problems = new SortedSet<string>(StringComparer.Ordinal);
            var found = await inquiry.FindAsync(peers, answer => HasPlace(answer, problems), cancellation);
            if ((found?.Report ?? calls.Report)?.List is { } list)
            {
                var own = Rules.OwnEntry(list, former)!.Id;
                return JoinRules.AsJoiner(NodeDirectory.NewRecord(_machine, list.ClusterId, own, _settings.Name), list);
            }
            if (problems.Count > 0 && string.Join("; ", problems) is var current && current != problem)
            {
                setup.Log.WaitingForCluster(problem = current);
            }
            if (takesCalls)
            {
                calls.Open();
            }
            await _machine.DelayAsync(RetryAfter, cancellation);
        }
        throw new NodeStartException(refusal(problem));

        bool HasPlace(InquiryAnswer answer, SortedSet<string> problems)
        {
            var (from, report, failure) = answer;
            var objection = report is null ? failure
                : Rules.Objection(report, Rules.OwnEntry(report.List, former), needsQuorum);
            if (objection is not null)
            {
                problems.Add($"{from.Name} ({from.PeerUrl}): {objection}");
            }
            return objection is null;
        }
    }

    private JoinRules Rules => field ??= new(
        _settings.Name, _settings.InitialCluster.Single(m => m.Name == _settings.Name).PeerUrl.ToString());
}

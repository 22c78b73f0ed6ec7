using Synod.Hosting.Certificates;
using Synod.Node.Checkup;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;
using Synod.Transport.Tls;

namespace Synod.Server.Setup.Deploy;

/// <summary>Gathers the <see cref="DeploymentState"/> from the folder, the machines and the cluster.</summary>
internal sealed class DeploymentSurvey(
    ClusterFolder folder, RemoteMachines remotes, DeploymentOptions options, CancellationToken cancellation)
{
    private readonly Dictionary<PlannedMember, MemberMachine> _machines = [];
    private readonly Dictionary<PlannedMember, MemberFiles> _files = [];
    private List<PlannedMember> _running = [];
    private bool _wasStrong;
    private bool _isFolderCurrent;

    public ClusterPlan Plan { get; private set; } = ClusterPlan.Empty;

    public ClusterAccess Cluster => AccessWith(cancellation);

    /// <summary>What the members have said about their certificates in the last look.</summary>
    public MemberTrust[] Trust { get; private set; } = [];

    public IEnumerable<MemberMachine> StoppedMachines =>
        Plan.Members.Select(MachineOf).OfType<MemberMachine>().Where(static machine => machine.Facts.IsStopped);

    public ClusterAccess AccessWith(CancellationToken limit) => new(folder.CertificatesDirectory, _running, limit);

    /// <summary>Null if it is unreachable.</summary>
    public MemberMachine? MachineOf(PlannedMember member) => _machines.GetValueOrDefault(member);

    /// <exception cref="UserErrorException">The folder does not fit a machine.</exception>
    public async Task<DeploymentState> LookAsync()
    {
        var state = await LookAtMachinesAsync(members: null).ConfigureAwait(false);
        try
        {
            var members = await Cluster.ListAsync(withLeaving: false).ConfigureAwait(false);
            var all = await Cluster.ListAsync(withLeaving: true).ConfigureAwait(false);
            state = await LookAtMachinesAsync(members).ConfigureAwait(false);
            var findings = await Cluster.CheckAsync().ConfigureAwait(false);
            var weaknesses = ClusterAccess.WeaknessesIn(findings).ToList();
            Trust = await Cluster.AskTrustAsync().ConfigureAwait(false);
            weaknesses.AddRange(await ClosedPortsAsync(state, members, weaknesses).ConfigureAwait(false));
            weaknesses.AddRange(UnloadedCertificates(state));
            _wasStrong |= weaknesses.Count == 0;
            state = state with
            {
                Members = [.. state.Members.Select(each => WithNextStart(each, findings))],
                Cluster = new ClusterState(
                    [.. members.Where(static each => !each.IsLearner).Select(static each => each.Name)],
                    [.. all.Select(static each => each.Name).Except(members.Select(static each => each.Name))],
                    weaknesses),
            };
        }
        catch (ClusterException e)
        {
            state = state with { Silence = e.Message };
        }
        cancellation.ThrowIfCancellationRequested();
        RequireFit(state);
        return state with { WasStrong = _wasStrong };
    }

    private async Task<DeploymentState> LookAtMachinesAsync(IList<Member>? members)
    {
        var stamps = await ReadFolderAsync(members).ConfigureAwait(false);
        await remotes.ConnectAsync(stamps.Keys.Select(static each => each.Host)).ConfigureAwait(false);
        Dictionary<PlannedMember, MachineState> states = [];
        foreach (var (member, stamp) in stamps)
        {
            if (remotes.FailureOf(member.Host) is { } failure)
            {
                states[member] = new MachineState(member.Name) { Unreachable = failure };
                continue;
            }
            _machines.TryAdd(member, new MemberMachine(remotes[member.Host], options.Program, folder.ProfileFlag));
            states[member] = await _machines[member].LookAsync(_files[member], stamp).ConfigureAwait(false);
        }
        // A cluster and its restored copy have one authority. The folder must not follow the answers of the other.
        _running =
        [
            .. from member in Plan.Members
               where RunsOwnService(member)
               orderby Plan.Removing.Contains(member.Name) || !states[member].HasData
               select member,
        ];
        return new DeploymentState([.. Plan.Members.Select(member => states[member])])
        {
            MayFound = folder.Founding is not null,
            Backup = options.Backup ?? "",
            Adding = [.. Plan.Adding.Select(member => states[member])],
            Removing = Plan.Removing,
            Retired = [.. Plan.Retired.Select(member => states[member] with { IsRunning = RunsOwnService(member) })],
            AllowsDowntime = options.AllowsDowntime,
            ProfileFlag = folder.ProfileFlag,
            StaysStopped = !options.StartsAgain && (folder.IsStopped || StoppedMachines.Any()),
        };
    }

    /// <summary>An installation by hand changes the settings of a running member. The finding can lag behind.</summary>
    private MachineState WithNextStart(MachineState state, List<Finding> findings)
    {
        var own = findings.FindAll(each => each.Member == state.Name);
        var isDue = own.Exists(static each => each.Check == "restart_due")
            && MachineOf(Plan.Members.First(each => each.Name == state.Name)) is { WasStarted: false };
        return state with
        {
            Changes = isDue ? [.. state.Changes.DefaultIfEmpty("settings that were installed earlier")] : state.Changes,
            SettingsProblem = own.Find(static each => each.Check == SettingRules.Refused)?.Problem,
        };
    }

    private bool RunsOwnService(PlannedMember member) => MachineOf(member) is { IsOwn: true, Facts.IsRunning: true };

    /// <summary>Lets the folder follow the cluster, and reads what each machine should have.</summary>
    private async Task<Dictionary<PlannedMember, FolderStamp>> ReadFolderAsync(IList<Member>? members)
    {
        using var turn = await folder.LockAsync().ConfigureAwait(false);
        var stored = folder.ReadPlan();
        Plan = members is null ? stored : MemberChanges.Following(stored, members);
        if (options.IsDry)
        {
            folder.Check(Plan);
        }
        else if (!_isFolderCurrent || !Plan.ToFile().SequenceEqual(stored.ToFile()))
        {
            folder.Write(Plan); // The first write brings in the unit of this version.
            _isFolderCurrent = true;
        }
        if (!options.IsDry && members is not null)
        {
            folder.EndFounding();
        }
        Dictionary<PlannedMember, FolderStamp> stamps = [];
        foreach (var member in Plan.Members.Union(Plan.Adding).Union(Plan.Retired))
        {
            _files[member] = MemberFiles.Of(Plan.SettingsOf(member), folder.CertificatesDirectory);
            stamps[member] = FolderStamp.Read(folder.FolderOfMember(member.Name));
        }
        return stamps;
    }

    /// <summary>
    /// The check cannot see a setting that shuts the clients out, so that would reach every member. A member with old
    /// certificates is not asked, because it can refuse those of the folder.
    /// </summary>
    private async Task<IEnumerable<Weakness>> ClosedPortsAsync(
        DeploymentState state, IList<Member> members, List<Weakness> known)
    {
        var calls =
            from member in _running
            join machine in state.Members on member.Name equals machine.Name
            where !machine.HasOldCertificates && !known.Exists(each => each.Member == member.Name)
            where members.Any(each => each.Name == member.Name && !each.IsLearner)
            select CallAsync(member);
        return (await Task.WhenAll(calls).ConfigureAwait(false)).OfType<Weakness>();

        async Task<Weakness?> CallAsync(PlannedMember member)
        {
            try
            {
                await new ClusterAccess(folder.CertificatesDirectory, [member], cancellation)
                    .ListAsync(withLeaving: false).ConfigureAwait(false);
                return null;
            }
            catch (ClusterException e)
            {
                return new Weakness(member.Name, IsDown: false, $"{member.Name} does not serve clients: {e.Message}");
            }
        }
    }

    /// <summary>A restart would take files that the running member has refused.</summary>
    private IEnumerable<Weakness> UnloadedCertificates(DeploymentState state) =>
        from member in Plan.Members
        join machine in state.Members on member.Name equals machine.Name
        where machine is { Unreachable: null, HasOldCertificates: false }
        let report = Trust.FirstOrDefault(each => each.Name == member.Name)?.Report
        where report is not null && !report.Ports.All(port => Uses(port, member))
        select new Weakness(
            "", IsDown: false, $"{member.Name} does not use its new certificates yet. {report.Problem}".Trim());

    private bool Uses(PortTrust port, PlannedMember member)
    {
        var chain = _files[member].CertificatesIn($"{member.Name}.crt");
        var authorities = _files[member].CertificatesIn("ca.crt")
            .Select(static each => CertificateId.OfName(each.Subject));
        return port.Certificates.Contains(CertificateId.Of(chain[0]))
            && port.Issuers.ToHashSet().SetEquals(chain.Select(static each => CertificateId.OfName(each.Issuer)))
            && (port.Authorities is [] || port.Authorities.ToHashSet().SetEquals(authorities));
    }

    private void RequireFit(DeploymentState state)
    {
        var staying = Plan.Members.Union(Plan.Adding).Where(each => !Plan.Removing.Contains(each.Name)).ToList();
        if (staying.GroupBy(static each => each.Host).FirstOrDefault(static each => each.Count() > 1) is { } shared)
        {
            throw Refusal($"{shared.Key} has several members, but a machine has only one service");
        }
        HashSet<ulong> revoked =
        [
            .. _machines.Values.SelectMany(static machine => machine.Facts.Revoked),
            .. Trust.SelectMany(static member => member.Report?.RevokedIds() ?? []),
            .. _files[Plan.Members[0]].RevokedIds,
        ];
        var machines = staying.Where(_machines.ContainsKey).ToDictionary(
            static member => member,
            member => _machines[member].Facts with { Revoked = revoked });
        foreach (var (member, facts) in machines)
        {
            // A new member has no folder yet, and so no stamp.
            var stamp = Plan.Members.Contains(member) && facts.Stamp.Own != 0 ? facts.InstalledStamp : 0;
            if ((InstallationRules.OfWrongFolder(facts with { InstalledStamp = stamp })
                ?? MachineRules.OfProgram(facts, machines.Values, options)) is { } refusal)
            {
                throw Refusal($"{member.Name} on {member.Host}: {refusal}");
            }
        }
        var founds = DeploymentPlanner.Founds(state);
        if (MachineRules.OfOrigin([.. machines.Values], founds, folder.Founding, options) is { } why)
        {
            throw Refusal(why);
        }
    }

    private static UserErrorException Refusal(string reason) => new(reason, SynodCommandLine.ExitCodeFailure);
}

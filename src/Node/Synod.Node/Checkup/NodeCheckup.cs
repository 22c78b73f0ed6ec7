using System.Diagnostics.Metrics;
using Synod.Engine;
using Synod.KeyValue.Access;
using Synod.Node.Logging;
using Synod.Node.Stores;
using Synod.Node.Strength;

namespace Synod.Node.Checkup;

/// <summary>
/// Collects the facts of this node and of its peers, so that <see cref="CheckRules"/> can decide. It needs no leader,
/// no disk and no turn of an actor. Any thread may read it.
/// </summary>
internal sealed class NodeCheckup(StoreContext context, StallWatch stalls, NodeHealth health, TimeOfDay time)
{
    private const int NamedKeysMax = 5;

    private readonly StateMachineNode _keys = context.Keys.Node;

    /// <summary>The members whose clocks the log has named. Only <see cref="LogClocks"/> uses it.</summary>
    private readonly HashSet<string> _wrongClocks = [];

    /// <summary>Returns the facts of the host: addresses, certificates and limits. It must not block.</summary>
    public Func<MemberFacts> HostFacts { get; set; } = static () => new MemberFacts();

    /// <summary>Lets the host read its files now. It ends soon, even if the disk hangs.</summary>
    public Func<Task> RenewHostFacts { get; set; } = static () => Task.CompletedTask;

    /// <summary>Returns the <see cref="MemberFacts.StateProblem"/>, or null. It must not block.</summary>
    public Func<string?> StateProblem { get; set; } = static () => null;

    public IReadOnlyList<Finding> Findings => CheckRules.Findings(
        new ClusterFacts(context.Machine.Time.GetUtcNow(), Members(OwnFacts()))
        {
            NeedsLogin = context.Keys.NeedsLogin || context.Settings.AdmitsCertificates,
            Voters = _keys.Membership.List?.Members.Count(StrengthRules.ShouldVote),
            EndingRights = [.. EndingRight.In(context.Keys.Service.AppliedAccess)],
            Backup = Backup,
            Weaknesses = health.Weaknesses,
            Duplicates = [.. context.Links.Duplicates.All],
            Alarms =
            [
                .. context.Keys.Observer.AlarmsRaised.Select(static alarm => alarm.Kind.ToString().ToUpperInvariant())
                    .Distinct(),
            ],
        });

    public CheckView View => new(
        health.Name, Findings,
        [.. _keys.Members.Where(member => member.Id != _keys.Status.Self).SelectMany(static each => each.ClientUrls)]);

    /// <inheritdoc cref="CheckRules.Warnings"/>
    public IEnumerable<Finding> Warnings => CheckRules.Warnings(Members(OwnFacts()));

    /// <summary>The time of the voters, or that of this node until it knows theirs.</summary>
    public DateTimeOffset Now =>
        time.Read() is { } agreed ? DateTimeOffset.FromUnixTimeMilliseconds(agreed) : context.Machine.Time.GetUtcNow();

    public BackupAge Backup
    {
        get
        {
            var own = HostFacts();
            var all = Members(own).Select(static member => member.Facts?.Upkeep ?? UpkeepFacts.None);
            return BackupAge.Of(own.Upkeep.LastBackup?.Time, Now, all);
        }
    }

    public Outlook Outlook => Outlook.Of(Members(HostFacts()), context.Machine.Time.GetUtcNow());

    public MemberFacts OwnFacts() => WithLostKeys(HostFacts()) with
    {
        CouldFoundCluster = health.CanFoundAgain,
        StateProblem = StateProblem() ?? "",
        WriteTime = stalls.WriteTime,
        DamagedFiles = context.Journals.DamageFound,
        Unheard = [.. health.Silent.Now],
    };

    /// <summary>The facts for the peers.</summary>
    public MemberFacts ReportedFacts()
    {
        var own = OwnFacts();
        if (!context.Board.Gate.IsOpen)
        {
            return own.BeforeGate();
        }
        var ofPeers = Members(own: null).SelectMany(static member => member.Facts?.ClientCertificates ?? []);
        var now = context.Machine.Time.GetUtcNow();
        return own with { ClientCertificates = ClientCertificateRules.ToReport(own.ClientCertificates, ofPeers, now) };
    }

    /// <summary>Whether this member could start and connect again with the files that it has at this moment.</summary>
    public async Task<bool> CouldReturnAsync()
    {
        await RenewHostFacts();
        return !Findings.Any(finding => finding.Member == health.Name && CheckRules.PreventsReturn(finding));
    }

    /// <summary>Logs each clock that has become wrong, or right again. One thread at a time may call it.</summary>
    public void LogClocks()
    {
        var differences = ClockRules.Differences(Members(own: null));
        if (differences.Count < 2)
        {
            return; // A clock alone agrees with nothing.
        }
        foreach (var (member, ahead) in differences)
        {
            if (ClockRules.IsWrong(ahead) && _wrongClocks.Add(member))
            {
                var difference = ClockRules.Describe(member, differences);
                context.Setup.Log.ClockDiffers(member, difference);
            }
            else if (ahead.Duration() < ClockRules.DifferenceMax / 2 && _wrongClocks.Remove(member))
            {
                context.Setup.Log.ClockAgrees(member); // A clock near the limit would otherwise fill the log.
            }
        }
    }

    public void Measure(Meters meters)
    {
        var meter = meters.Create("Synod.Hosting");
        meter.CreateObservableGauge(
            "synod_disk_slow", () => CheckRules.IsSlow(stalls.WriteTime) ? 1L : 0,
            description: "1 while most writes of a journal take 200 ms or more.");
        meter.CreateObservableGauge(
            "synod_clock_offset_seconds",
            () => ClockRules.Differences(Members(own: null)).Select(static each => new Measurement<double>(
                each.Ahead.TotalSeconds, new KeyValuePair<string, object?>("member", each.Member))),
            description: "How far the clock of each member is ahead of the median of all members.");
        meter.CreateObservableGauge(
            "synod_backup_age_seconds", MeasureBackupAge,
            description: "The age of the newest good backup of the cluster. It is missing while none is known.");
        meter.CreateObservableGauge(
            "synod_backup_overdue", () => Backup.IsOverdue ? 1L : 0,
            description: "1 while the cluster has no backup, or the newest one is too old.");
        meter.CreateObservableGauge(
            "synod_backup_failing", () => HostFacts().Upkeep.BackupProblem.Length > 0 ? 1L : 0,
            description: "1 while the scheduled backups of this member fail.");
    }

    private MemberFacts WithLostKeys(MemberFacts facts)
    {
        var lost = context.Keys.Service.LostKeys;
        if (lost.Count == 0)
        {
            return facts;
        }
        var named = string.Join(", ", lost.Take(NamedKeysMax).Select(static name => name.KeyText));
        var text = lost.Count > NamedKeysMax ? FormattableString.Invariant($"{lost.Count} in all, as {named}") : named;
        return facts with { Upkeep = facts.Upkeep with { LostKeys = text } };
    }

    private IEnumerable<Measurement<long>> MeasureBackupAge() => Backup.AgeSeconds is { } age ? [new(age)] : [];

    private List<CheckedMember> Members(MemberFacts? own)
    {
        var (self, reports) = (_keys.Status.Self, context.Links.Reports);
        return
        [
            .. from member in _keys.Members
               let isSelf = member.Id == self
               let isSilent = !isSelf && health.ReportsOf(member.Id) is null
               select new CheckedMember(
                   _keys.Membership.List?.Find(member.Id)?.ToString() ?? member.Name,
                   isSelf ? own : isSilent ? null : reports.FactsOf(member.Id))
               {
                   Version = member.ProductVersion,
                   HasClientAddress = member.ClientUrls.Count > 0,
                   IsSilent = isSilent,
                   ClockOffset = isSelf ? TimeSpan.Zero : reports.ClockOffsetOf(member.Id),
               },
        ];
    }
}

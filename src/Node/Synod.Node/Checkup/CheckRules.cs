using Synod.Node.Strength;
using static System.FormattableString;
using static Synod.Node.Strength.StrengthRules;

namespace Synod.Node.Checkup;

/// <summary>
/// Decides from the reports of all members what would hurt later. <c>synod check</c> and the console only show it.
/// </summary>
internal static class CheckRules
{
    private const string CertificateRefused = "certificate_refused";

    /// <summary>With fewer voters, a majority needs all of them.</summary>
    private const int VotersMin = 3;

    /// <summary>An election needs two writes within its timeout, and fails on disks that are twice as slow.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(200);

    /// <summary>As in the alert for Prometheus.</summary>
    private static readonly TimeSpan RenewBefore = TimeSpan.FromDays(30);

    public static bool IsSlow(TimeSpan writeTime) => writeTime >= SlowWrite;

    public static bool EndsSoon(DateTimeOffset end, DateTimeOffset now) => end - now < RenewBefore;

    public static string Ends(DateTimeOffset end, DateTimeOffset now) =>
        Invariant($"{(end < now ? "has ended" : "ends")} on {end.UtcDateTime:u}");

    /// <summary>Whether the member of this finding could not return after a stop. A drain refuses it.</summary>
    public static bool PreventsReturn(Finding finding) => finding.Check is CertificateRefused or SettingRules.Refused;

    /// <summary>What hurts already comes first. Findings of the same check follow each other.</summary>
    public static List<Finding> Findings(ClusterFacts cluster)
    {
        var reported = cluster.Members.Where(static member => member.Facts is not null).ToList();
        IEnumerable<Finding> all =
        [
            .. OfWeaknesses(cluster), .. OfAlarms(cluster), .. OfLostKeys(reported), .. OfStates(reported),
            .. OfSize(cluster), .. OfDuplicates(cluster), .. Warnings(cluster.Members),
            .. reported.SelectMany(member => OfCertificates(member.Name, member.Facts!, cluster.Now)),
            .. ClientCertificateRules.Findings(
                reported.SelectMany(static member => member.Facts!.ClientCertificates), cluster.Now),
            .. reported.SelectMany(static member => SettingRules.OfNextStart(member.Name, member.Facts!.NextStart)),
            .. SettingRules.OfDifferences(reported),
            .. reported.SelectMany(static member => OfMachine(member.Name, member.Facts!)),
            .. reported.SelectMany(static member => OfSettings(member.Name, member.Facts!))
                .Select(finding => OfVersions(cluster.Members).Any() ? AfterUpgrade(finding) : finding),
            .. reported.SelectMany(static member => UpkeepRules.OfSettings(member.Name, member.Facts!.Upkeep)),
            .. UpkeepRules.OfBackup(cluster),
            .. cluster.EndingRights.Select(static right => new Finding("right_ends", "", right.Problem, right.Remedy)),
            .. OfUsers(cluster), .. OfVersions(cluster.Members), .. OfMissingFacts(cluster.Members),
        ];
        return [.. all.GroupBy(static finding => finding.Check).SelectMany(static same => same)];
    }

    /// <summary>The findings that the status shows too: wrong clocks, slow disks and failed backups.</summary>
    public static IEnumerable<Finding> Warnings(IReadOnlyList<CheckedMember> members) =>
        OfClocksAndDisks(members).Concat(UpkeepRules.OfFailedBackups(members));

    private static IEnumerable<Finding> OfClocksAndDisks(IReadOnlyList<CheckedMember> members)
    {
        var differences = ClockRules.Differences(members);
        foreach (var (member, ahead) in differences)
        {
            if (ClockRules.IsWrong(ahead))
            {
                yield return new(
                    "clock", member, $"its clock is {ClockRules.Describe(member, differences)}",
                    "Synchronize the clocks of all machines, for example with NTP.");
            }
        }
        foreach (var member in members)
        {
            if (member.Facts?.WriteTime is { } time && IsSlow(time))
            {
                yield return new(
                    "disk_slow", member.Name,
                    Invariant($"its disk is slow: a write of a journal takes {time.TotalMilliseconds:f0} ms or more"),
                    "Move the data directory to a faster disk, or move other programs away from it." + DrainFirst);
            }
        }
    }

    /// <summary>
    /// A silent learner weakens no store, so it gets a finding of its own. A member that is cut off cannot judge that.
    /// </summary>
    private static IEnumerable<Finding> OfWeaknesses(ClusterFacts cluster) =>
    [
        .. from weakness in cluster.Weaknesses
           let stores = weakness.Cause is SilenceRules.Down or SilenceRules.CutOff
               ? ""
               : $"{string.Join(", ", weakness.Stores)}: "
           select new Finding(weakness.Cause, weakness.Member, stores + weakness.Problem, weakness.Remedy),
        .. from member in cluster.Members
           where member.IsSilent && cluster.Weaknesses.All(weakness => weakness.Member != member.Name)
           where cluster.Weaknesses.All(static weakness => weakness.Cause != SilenceRules.CutOff)
           select new Finding(
               SilenceRules.Down, member.Name, "the member does not answer",
               "Start or restart it, and check its log and the network. If it is lost, run synod member remove."),
    ];

    private static IEnumerable<Finding> OfAlarms(ClusterFacts cluster) =>
        from kind in cluster.Alarms
        select new Finding(
            "alarm", "", $"the alarm {kind} is raised, so writes are refused",
            "Remove the cause that the log names, and run synod alarm clear if the alarm stays.");

    private static IEnumerable<Finding> OfDuplicates(ClusterFacts cluster) =>
        from each in cluster.Duplicates
        select new Finding(
            "duplicate", each.Member.ToString(),
            $"its address is {each.Member.PeerUrl}, but a second process was started as this member at {each.WaitsAt}",
            "Stop the second process. A further member needs synod member add and an empty data directory.");

    private static IEnumerable<Finding> OfLostKeys(List<CheckedMember> reported) =>
        from member in reported
        let keys = member.Facts!.Upkeep.LostKeys
        where keys.Length > 0
        select new Finding(
            "value_lost", member.Name, $"no member has sent it a sound value for these keys: {keys}",
            "Start all members. If the finding stays, write each key again or delete it, and replace the disk."
            + DrainFirst);

    /// <summary>Such a member still stores and votes, so it is ready and weakens no store.</summary>
    private static IEnumerable<Finding> OfStates(List<CheckedMember> reported) =>
        from member in reported
        let problem = member.Facts!.StateProblem
        where problem.Length > 0
        select new Finding(
            "state_unusable", member.Name, problem.TrimEnd('.'),
            "Its log has the whole reason, and says whether to change the application or to correct the rows.");

    /// <summary>Otherwise the removal of a dead member would end all findings, although nothing replaces it.</summary>
    private static IEnumerable<Finding> OfSize(ClusterFacts cluster)
    {
        if (cluster.Voters < VotersMin && cluster.Weaknesses.All(static weakness => weakness.Cause != "few_voters"))
        {
            var voters = cluster.Voters == 1 ? "one voter" : "two voters";
            yield return new(
                "few_voters", "", $"the cluster has only {voters}, so it cannot take a failure",
                "Add members until it has three voters.");
        }
    }

    private static IEnumerable<Finding> OfCertificates(string member, MemberFacts facts, DateTimeOffset now)
    {
        if (EndsSoon(facts.CertificateEnd, now))
        {
            yield return new(
                "certificate_ends", member,
                $"the certificate {facts.CertificateName} {Ends(facts.CertificateEnd, now)}",
                "Renew it, or replace the authority if it is that one. A member loads new files without a restart.");
        }
        if (facts.CertificateProblem.Length > 0)
        {
            yield return new(
                CertificateRefused, member, facts.CertificateProblem.TrimEnd('.'),
                "Correct the TLS files before this member or another one restarts.");
        }
    }

    private static IEnumerable<Finding> OfMachine(string member, MemberFacts facts)
    {
        if (facts.DamagedFiles > 0)
        {
            yield return new(
                "disk_damaged", member, Invariant($"damaged files found since its start: {facts.DamagedFiles}"),
                "Replace its disk." + DrainFirst);
        }
        foreach (var finding in facts.Limits.Select(use => LimitRules.Judge(member, use)).OfType<Finding>())
        {
            yield return finding;
        }
    }

    private static IEnumerable<Finding> OfSettings(string member, MemberFacts facts)
    {
        if (facts.CouldFoundCluster)
        {
            yield return new(
                "founding", member, "its flags could found a second cluster after the loss of its disk",
                "Restart the member without --initial-cluster-state new, or without Init in an application."
                + DrainFirst);
        }
        if (facts.PlainUrls.Count > 0)
        {
            yield return new(
                "no_tls", member, $"it listens without TLS on {string.Join(", ", facts.PlainUrls)}",
                "A port for members is open because of --insecure, so restart without that. A port for clients needs "
                + "a URL such as https: or rediss:, with --cert-file or --certs; see docs/operate/security.md."
                + DrainFirst);
        }
    }

    /// <summary>An application that has no port for clients needs no users.</summary>
    private static IEnumerable<Finding> OfUsers(ClusterFacts cluster) =>
        cluster.NeedsLogin || !cluster.Members.Any(static member => member.HasClientAddress) ? [] :
        [
            new Finding(
                "no_users", "", "authentication is off, so every client that can connect may change all data",
                "Run synod user add for root and for each application, and then synod auth enable."),
        ];

    private static IEnumerable<Finding> OfVersions(IReadOnlyList<CheckedMember> members)
    {
        var versions = members.Where(static member => member.Version.Length > 0)
            .GroupBy(static member => member.Version, static member => member.Name)
            .Select(static same => $"{same.Key} on {string.Join(", ", same)}").ToList();
        return versions.Count < 2 ? [] :
        [
            new Finding(
                "versions", "", $"the members run different versions: {string.Join("; ", versions)}",
                "Finish the upgrade, or roll it back." + DrainFirst),
        ];
    }

    /// <summary>Another release has other settings, so the usual remedy could name one that the member lacks.</summary>
    private static Finding AfterUpgrade(Finding finding) =>
        finding with { Remedy = "Finish the upgrade, and check again." + DrainFirst };

    /// <summary>Otherwise a short list would pass for a good result.</summary>
    private static IEnumerable<Finding> OfMissingFacts(IReadOnlyList<CheckedMember> members) =>
        from member in members
        where member is { Facts: null, IsSilent: false }
        select new Finding(
            "unchecked", member.Name, "it has not yet reported its flags, TLS, clock, disk and limits",
            "Check again in a few seconds.");
}

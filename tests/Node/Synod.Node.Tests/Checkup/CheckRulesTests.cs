using Synod.Node.Checkup;
using Synod.Node.Strength;

namespace Synod.Node.Tests.Checkup;

public sealed class CheckRulesTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly MemberFacts SoundFacts = new()
    {
        WriteTime = TimeSpan.FromMilliseconds(150),
        CertificateEnd = Now.AddDays(31),
        CertificateName = "CN=root",
        Limits = [new(LimitKind.Quota, 79, 100), new(LimitKind.Inodes, 0, 0), new((LimitKind)200, 100, 100)],
    };

    private static readonly CheckedMember Sound =
        new("n1", SoundFacts) { Version = "1", HasClientAddress = true, ClockOffset = TimeSpan.Zero };

    [Fact]
    public void A_sound_cluster_has_no_finding() => Assert.Empty(CheckRules.Findings(ClusterWith(Sound)));

    [Fact]
    public void A_member_of_another_release_is_not_told_to_remove_a_flag()
    {
        var older = Sound with { Version = "0", Facts = SoundFacts with { CouldFoundCluster = true } };
        var finding = CheckRules.Findings(ClusterWith(older)).Single(static each => each.Check == "founding");
        Assert.StartsWith("Finish the upgrade", finding.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("founding", "second cluster")]
    [InlineData("no_tls", "on http://10.0.0.3:2379, redis://10.0.0.3:6379")]
    [InlineData("certificate_ends", "CN=root ends on 2030-01-30")]
    [InlineData("certificate_refused", "n3.crt is wrong")]
    [InlineData("disk_slow", "250 ms")]
    [InlineData("disk_damaged", ": 2")]
    [InlineData("value_lost", "keys: cards/7")]
    [InlineData("quota", "80 % of the quota of the keys (8.0 of 10.0 MiB)")]
    [InlineData("disk_space", "95 % of the inodes")]
    [InlineData("memory", "the store registers")]
    [InlineData("connections", "(90 of 100)")]
    [InlineData("backup_room", "only 0 of the 28 backups")]
    [InlineData("restart_due", "log-level")]
    [InlineData("settings_refused", "could not return after a stop: a typo")]
    [InlineData("open_files", "(1000 of 1024)")]
    public void A_fact_that_would_hurt_is_listed_with_its_member(string check, string words)
    {
        var facts = check switch
        {
            "founding" => SoundFacts with { CouldFoundCluster = true },
            "no_tls" => SoundFacts with { PlainUrls = ["http://10.0.0.3:2379", "redis://10.0.0.3:6379"] },
            "certificate_ends" => SoundFacts with { CertificateEnd = Now.AddDays(29) },
            "certificate_refused" => SoundFacts with { CertificateProblem = "n3.crt is wrong." },
            "disk_slow" => SoundFacts with { WriteTime = TimeSpan.FromMilliseconds(250) },
            "disk_damaged" => SoundFacts with { DamagedFiles = 2 },
            "value_lost" => SoundFacts with { Upkeep = SoundFacts.Upkeep with { LostKeys = "cards/7" } },
            "quota" => SoundFacts with { Limits = [new(LimitKind.Quota, 8 << 20, 10 << 20)] },
            "disk_space" => SoundFacts with { Limits = [new(LimitKind.Inodes, 95, 100)] },
            "memory" => SoundFacts with { Limits = [new(LimitKind.StoreMemory, 9, 10, "registers")] },
            "connections" => SoundFacts with { Limits = [new(LimitKind.Connections, 90, 100)] },
            "backup_room" => SoundFacts with { Limits = [new(LimitKind.Backups, 28, 0), new(LimitKind.Backups, 9, 9)] },
            "restart_due" => SoundFacts with { NextStart = new("log-level", "") },
            "settings_refused" => SoundFacts with { NextStart = new("log-level", "a typo") },
            _ => SoundFacts with { Limits = [new(LimitKind.OpenFiles, 1000, 1024)] },
        };
        AssertOnly(ClusterWith(Sound with { Facts = facts }), check, "n3", words);
    }

    [Fact]
    public void A_cluster_needs_users_only_if_clients_can_connect()
    {
        AssertOnly(ClusterWith(Sound) with { NeedsLogin = false }, "no_users", "", "authentication is off");
        Assert.Empty(CheckRules.Findings(new ClusterFacts(Now, [Sound with { HasClientAddress = false }])));
    }

    [Fact]
    public void Mixed_versions_are_listed_with_their_members() =>
        AssertOnly(ClusterWith(Sound with { Version = "2" }), "versions", "", "1 on n1, n2; 2 on n3");

    [Fact]
    public void A_setting_is_compared_among_the_members_that_have_it()
    {
        CheckedMember With(string name, params SharedSetting[] all) =>
            new(name, SoundFacts with { SharedSettings = all });
        SharedSetting[] usual = [new("insecure", "false"), new("zeo-storages", "1")];

        AssertOnly(
            new(Now, [With("n1", usual), With("n2", usual), With("n3", new SharedSetting("insecure", "true"))]),
            "settings_differ", "", "--insecure: false on n1, n2; true on n3");
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void A_renewed_certificate_ends_the_finding_of_all_members_unless_the_old_one_is_connected(
        bool isConnected, int count)
    {
        ClientCertificate[] old = [new("shop", Now.AddDays(2), isConnected)];
        ClientCertificate[] renewed = [new("other", Now.AddDays(90), true), new("shop", Now.AddDays(90), true)];
        var reported = ClientCertificateRules.ToReport(renewed, old, Now);

        Assert.Equal([renewed[1]], reported);
        Assert.Equal(count, ClientCertificateRules.Findings([.. old, .. reported], Now).Count());
        AssertOnly(
            ClusterWith(Sound with { Facts = SoundFacts with { ClientCertificates = old } }),
            "client_certificate_ends", "", "shop ends on 2030-01-03");
    }

    [Fact]
    public void An_alarm_is_listed() =>
        AssertOnly(ClusterWith(Sound) with { Alarms = ["NOSPACE"] }, "alarm", "", "NOSPACE");

    [Fact]
    public void A_member_without_facts_does_not_pass_for_sound() =>
        AssertOnly(ClusterWith(Sound with { Facts = null }), "unchecked", "n3", "not yet reported");

    [Fact]
    public void A_silent_member_is_listed_once_whether_it_weakens_a_store_or_not()
    {
        var cluster = ClusterWith(Sound with { Facts = null, IsSilent = true });
        AssertOnly(cluster, "down", "n3", "does not answer");
        AssertOnly(
            cluster with { Weaknesses = [new Weakness(["keys"], "n3", "down", "it is silent", "Start it.")] },
            "down", "n3", "it is silent");
    }

    [Fact]
    public void A_cluster_that_is_too_small_for_a_failure_is_listed_once()
    {
        var cluster = ClusterWith(Sound) with { Voters = 2 };
        AssertOnly(cluster, "few_voters", "", "only two voters");
        AssertOnly(
            cluster with { Weaknesses = [new Weakness(["keys"], "", "few_voters", "2 of 3", "Start one.")] },
            "few_voters", "", "2 of 3");
        Assert.Empty(CheckRules.Findings(cluster with { Voters = 3 }));
    }

    private static ClusterFacts ClusterWith(CheckedMember third) =>
        new(Now, [Sound, Sound with { Name = "n2" }, third with { Name = "n3" }]) { NeedsLogin = true };

    private static void AssertOnly(ClusterFacts cluster, string check, string member, string words)
    {
        var finding = Assert.Single(CheckRules.Findings(cluster));
        Assert.Equal((check, member), (finding.Check, finding.Member));
        Assert.Contains(words, finding.Problem, StringComparison.Ordinal);
        Assert.EndsWith(".", finding.Remedy, StringComparison.Ordinal);
    }
}

using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Hosting.Cluster;
using Synod.Node.Checkup;

namespace Synod.Node.Tests.Checkup;

public sealed class UpkeepTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null, 0, "no_backup")]
    [InlineData(48, 0, null)]
    [InlineData(49, 0, "backup_old")]
    [InlineData(13, 12, "backup_old")]
    [InlineData(100, 336, null)]
    public void A_backup_is_old_by_the_schedule_or_after_two_days(int? hours, int hoursMax, string? check)
    {
        UpkeepFacts[] members = [UpkeepFacts.None, new() { BackupAgeMax = TimeSpan.FromHours(hoursMax) }];
        var backup = BackupAge.Of(Now - (hours * TimeSpan.FromHours(1)), Now, members);
        Assert.Equal(check, CheckRules.Findings(new(Now, []) { Backup = backup }).SingleOrDefault()?.Check);
    }

    [Fact]
    public void A_voter_whose_address_is_not_in_the_initial_cluster_is_listed()
    {
        MemberEntry[] peers =
        [
            new(new(2), 2, "n2", "http://b:2380", MemberRole.Voter),
            new(new(3), 3, "n3", "http://moved:2380", MemberRole.Voter),
            new(new(4), 4, "n4", "http://d:2380", MemberRole.Learner),
        ];
        ClusterMember[] initial = [new("n2", new NodeUrl("b", 2380)), new("n3", new NodeUrl("c", 2380))];
        var facts = new MemberFacts { Upkeep = new() { UnlistedVoters = UpkeepRules.UnlistedVoters(peers, initial) } };

        var finding = Assert.Single(CheckRules.Findings(new(Now, [new("n1", facts)])));

        Assert.EndsWith("lacks n3=http://moved:2380", finding.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_outlook_has_the_fullest_limit_on_data_and_the_first_end()
    {
        LimitUse[] limits = [new(LimitKind.Heap, 99, 100), new(LimitKind.Quota, 1, 10)];
        CheckedMember[] members =
        [
            new("n1", new() { CertificateEnd = Now.AddDays(9), CertificateName = "CN=n1", Limits = limits }),
            new("n2", new() { CertificateEnd = Now.AddDays(90), Limits = [new(LimitKind.Disk, 85, 100)] }),
            new("n3", null),
        ];
        Assert.Equal(
            new Outlook(new("n2", "disk", 15, 100, true), new("n1", "CN=n1", Now.AddDays(9), true)),
            Outlook.Of(members, Now));
    }
}

using Synod.Node.Checkup;

namespace Synod.Node.Tests.Checkup;

public sealed class UpkeepTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null, 0, "no_backup")]
    [InlineData(192, 0, null)]
    [InlineData(193, 0, "backup_old")]
    [InlineData(13, 12, "backup_old")]
    [InlineData(300, 336, null)]
    public void A_backup_is_old_by_the_schedule_or_after_eight_days(int? hours, int hoursMax, string? check)
    {
        UpkeepFacts[] members = [UpkeepFacts.None, new() { BackupAgeMax = TimeSpan.FromHours(hoursMax) }];
        var backup = BackupAge.Of(Now - (hours * TimeSpan.FromHours(1)), Now, members);
        Assert.Equal(check, CheckRules.Findings(new(Now, []) { Backup = backup }).SingleOrDefault()?.Check);
    }

    [Theory]
    [InlineData(8, 0, null)]
    [InlineData(9, 0, "backup_old")]
    [InlineData(0, 12, "backup_old")]
    public void An_unconfirmed_backup_satisfies_the_check_unless_a_schedule_is_late(
        int days, int hoursMax, string? check)
    {
        var upkeep = new UpkeepFacts
        {
            UnconfirmedBackup = new(1, Now.AddDays(-days)),
            BackupAgeMax = TimeSpan.FromHours(hoursMax),
        };
        var cluster = new ClusterFacts(Now, [new("n1", new() { Upkeep = upkeep })])
        {
            Backup = BackupAge.Of(Now.AddDays(-30), Now, [upkeep]),
        };
        Assert.Equal(check, CheckRules.Findings(cluster).SingleOrDefault()?.Check);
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

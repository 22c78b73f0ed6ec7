using Synod.Node.Backup;

namespace Synod.Node.Tests.Backup;

public sealed class BackupPlanTests
{
    private const long GiB = 1L << 30;

    internal static BackupPlan Daily { get; } =
        new("", static time => new DateTimeOffset(time.UtcDateTime.Date.AddDays(1)), Keep: 2);

    [Theory]
    [InlineData(4.99, 1, false)]
    [InlineData(5, 1, true)]
    [InlineData(5.99, 1, true)]
    [InlineData(400, 1, false)]
    [InlineData(5, 2, false)]
    public void Only_a_file_of_this_cluster_and_period_covers_it(double day, ulong cluster, bool covers) =>
        Assert.Equal(covers, Daily.Covers(On(day, cluster), On(5.5)));

    [Fact]
    public void Pruning_spares_other_clusters_and_later_files()
    {
        BackupName[] files = [new(On(3)), new(On(0, 2)), new(On(1)), new(On(9)), new(On(8)), new(On(2)), new(On(4))];
        Assert.Equal([new(On(2)), new(On(1))], Daily.Surplus(files, new(On(4))));
    }

    [Fact]
    public void Files_that_lack_content_never_replace_the_last_whole_one()
    {
        BackupName[] files = [new(On(1)), new(On(2)), new(On(3), true), new(On(4), true)];
        Assert.Equal([files[2], files[0]], Daily.Surplus(files, new(On(5), true)));
    }

    [Theory]
    [InlineData("synod-00000000000000ab-20270102T060000Z.backup", true)]
    [InlineData("synod-00000000000000ab-20270102T060000Z.incomplete.backup", true)]
    [InlineData("synod-00000000000000ab-20270102T060000Z.backup.restored", false)]
    [InlineData("synod-00000000000000ab-20270102T060000Z (1).backup", false)]
    [InlineData("kept-00000000000000ab-20270102T060000Z.backup", false)]
    [InlineData("synod-ab-20270102T060000Z.backup", false)]
    [InlineData("monday.backup", false)]
    public void Only_the_exact_name_is_that_of_a_scheduled_backup(string name, bool isOne) =>
        Assert.Equal(isOne ? name : null, BackupName.Parse(name)?.ToString());

    [Fact]
    public void Neither_another_cluster_nor_the_future_has_the_newest_backup() =>
        Assert.Equal(On(2), BackupStamp.Newest([On(1), null, On(2), On(3, 2), On(5)], On(4)));

    [Fact]
    public void A_backup_is_overdue_when_the_next_period_has_ended() =>
        Assert.Equal(TimeSpan.FromDays(1.5), Daily.AgeMaxOf(On(0.5).Time));

    [Theory]
    [InlineData(1, 5)]
    [InlineData(3, 20)]
    [InlineData(int.MaxValue, 1800)]
    public void Repetitions_slow_down_to_a_limit(int failures, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), BackupPlan.RetryAfter(failures));

    [Theory]
    [InlineData(39, 100, 3)]
    [InlineData(40, 70, 3)]
    [InlineData(1, 70, 0)]
    public void Only_a_disk_that_may_have_the_data_keeps_a_reserve(long free, long total, long reserve) =>
        Assert.Equal(reserve * GiB, BackupReserve.BytesOf((free * GiB, total * GiB), (40 * GiB, 100 * GiB), 2 * GiB));

    internal static BackupStamp On(double day, ulong cluster = 1) =>
        new(cluster, DateTimeOffset.UnixEpoch.AddDays(day));
}

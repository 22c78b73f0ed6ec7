using Synod.Node.Backup;
using static Synod.Node.Tests.Backup.BackupPlanTests;

namespace Synod.Node.Tests.Backup;

/// <summary>All disks have 1,000 bytes.</summary>
public sealed class BackupRoomTests
{
    [Theory]
    [InlineData(40, 50, 17)]
    [InlineData(40, 0, 24)]
    [InlineData(300, 50, 2)]
    public void Backups_go_on_beside_the_data_and_the_check_knows_how_many_stay(long bytes, long reserve, int staying)
    {
        List<SavedBackup> files = [];
        for (var day = 0; day < 100; day++)
        {
            var surplus = Room().ForNext(bytes, null);
            files.RemoveAll(file => surplus.Contains(file.Name));
            files.Add(new(new(On(day)), bytes));
            Assert.InRange(Room().FreeBytes, reserve, 1000);
            Assert.Empty(Room().ForData());
            Assert.Equal(staying, Room().FilesThatFit);
        }
        Assert.InRange(files.Count, Math.Max(2, staying - 1), staying);

        BackupRoom Room() => new(files, 1000 - bytes - files.Sum(static file => file.Bytes), 1000, reserve);
    }

    [Theory]
    [InlineData(250, 0)]
    [InlineData(235, 2)]
    [InlineData(220, 3)]
    [InlineData(219, 0)]
    [InlineData(45, 1)]
    [InlineData(10, 4)]
    [InlineData(9, 0)]
    public void Old_files_give_way_to_the_data_only_if_that_helps(long free, int deleted) =>
        Assert.Equal(Files(5).Take(deleted).Select(static file => file.Name), Five(free, reserve: 50).ForData());

    [Fact]
    public void A_quota_that_the_free_space_does_not_show_is_learnt_from_the_failure()
    {
        Assert.Empty(Five(900, reserve: 0).ForNext(10, null));
        Assert.Single(Five(900, reserve: 0).ForNext(10, failedAtBytes: 4));
    }

    [Fact]
    public void The_last_whole_file_never_makes_room()
    {
        var files = Files(4).Select((file, day) => file with { Name = file.Name with { LacksContent = day > 0 } });
        Assert.Equal([new(On(1), true), new(On(2), true)], new BackupRoom([.. files], 0, 1000, 0).ForNext(10, null));
    }

    private static List<SavedBackup> Files(int count) =>
        [.. Enumerable.Range(0, count).Select(static day => new SavedBackup(new(On(day)), 10))];

    private static BackupRoom Five(long free, long reserve) => new(Files(5), free, 1000, reserve);
}

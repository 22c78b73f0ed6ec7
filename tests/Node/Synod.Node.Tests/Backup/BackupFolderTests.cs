using Microsoft.Extensions.Logging.Abstractions;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Hosting.Machines;
using Synod.Hosting.Upkeep;
using Synod.Node.Backup;
using static Synod.Node.Tests.Backup.BackupPlanTests;

namespace Synod.Node.Tests.Backup;

[Trait("Category", "Slow")]
public sealed class BackupFolderTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-backups-");

    private BackupFolder Folder =>
        new(Daily with { Directory = _directory.FullName, Keep = 1 }, new LocalMachine().Files, NullLogger.Instance);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Two_members_write_one_file_for_a_period()
    {
        var first = await CoverAsync(On(1), async file =>
        {
            Assert.Null(await CoverAsync(On(1), WriteAsync));
            await WriteAsync(file);
        });

        Assert.Equal(first, await CoverAsync(On(1.5), WriteAsync));
        AssertFiles(new BackupName(On(1)));
    }

    [Fact]
    public async Task A_file_that_fails_its_verification_replaces_nothing()
    {
        await CoverAsync(On(1), WriteAsync);

        await Assert.ThrowsAsync<BackupException>(() => CoverAsync(On(2), async file =>
        {
            await WriteAsync(file);
            file.SetLength(file.Position - 1);
        }));

        AssertFiles(new BackupName(On(1)));
    }

    [Fact]
    public async Task A_backup_stops_at_the_reserve_and_gives_its_space_back()
    {
        await CoverAsync(On(1), WriteAsync);
        var written = 0L;

        await Assert.ThrowsAsync<IOException>(() => CoverAsync(On(2), async file =>
        {
            using var reserving = new ReservingStream(file, () => new([], (5 << 20) - file.Length, 0, 3 << 20));
            for (; written < 5 << 20; written += 1 << 18)
            {
                await reserving.WriteAsync(new byte[1 << 18]);
            }
        }));

        Assert.Equal(2 << 20, written);
        AssertFiles(new BackupName(On(1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_file_of_the_period_is_set_aside_and_written_again(bool hasOlderFile)
    {
        if (hasOlderFile)
        {
            await CoverAsync(On(1), WriteAsync);
        }
        var found = Path.Combine(_directory.FullName, new BackupName(On(2)).ToString());
        await File.WriteAllTextAsync(found, "damaged");

        Assert.Equal(new BackupName(On(2.5)), await CoverAsync(On(2.5), WriteAsync));

        Assert.Equal("damaged", await File.ReadAllTextAsync(found + ".damaged"));
        File.Delete(found + ".damaged");
        AssertFiles(new BackupName(On(2.5)));
    }

    [Fact]
    public async Task No_file_makes_room_while_the_newest_one_is_damaged()
    {
        await CoverAsync(On(1), WriteAsync);
        await File.WriteAllTextAsync(Path.Combine(_directory.FullName, new BackupName(On(2)).ToString()), "damaged");
        var room = new BackupRoom(Folder.FilesUpTo(On(3)), 0, 0, 0);

        Folder.GiveWay(On(3), room, [room.Files[0].Name], default);

        Assert.Equal(new BackupName(On(1)), Assert.Single(Folder.FilesUpTo(On(3))).Name);
    }

    [Fact]
    public async Task A_newest_file_that_cannot_be_read_costs_no_older_file_and_no_later_backup()
    {
        await CoverAsync(On(1), WriteAsync);
        var newest = await Folder.CoverAsync(On(2), static () => { }, WriteAsync, default);
        var room = new BackupRoom(Folder.FilesUpTo(On(3)), 0, 0, 0);
        List<BackupName> surplus = [room.Files[0].Name];
        using var held = File.Open(
            Path.Combine(_directory.FullName, $"{newest}"), FileMode.Open, FileAccess.Write, FileShare.None);

        Folder.GiveWay(On(3), room, surplus, default);
        await Folder.CoverAsync(On(3), () => Folder.MakeRoom(room, surplus, default), WriteAsync, default);

        AssertFiles(new(On(1)), new(On(2)), new(On(3)));
    }

    [Fact]
    public async Task A_file_that_cannot_be_deleted_keeps_no_other_one_from_making_room()
    {
        await CoverAsync(On(2), WriteAsync);
        await Folder.CoverAsync(On(3), static () => { }, WriteAsync, default);
        var room = new BackupRoom(Folder.FilesUpTo(On(4)), 0, 0, 0);
        var stuck = new BackupName(On(1));
        _directory.CreateSubdirectory($"{stuck}"); // Even root cannot delete a directory as a file.

        Folder.GiveWay(On(4), room, [stuck, room.Files[0].Name], default);

        AssertFiles(new BackupName(On(3)));
    }

    [Fact]
    public async Task A_backup_that_lacks_content_says_so_in_its_name()
    {
        await CoverAsync(On(1), WriteAsync);
        await CoverAsync(On(2), file => WriteWithLossesAsync(file, ["photos/cat"]));
        AssertFiles(new(On(1)), new(On(2), LacksContent: true));
    }

    private static Task WriteAsync(Stream file) => WriteWithLossesAsync(file, []);

    private static async Task WriteWithLossesAsync(Stream file, string[] lost)
    {
        var archive = new ArchiveWriter(new LocalMachine(), file, default);
        var header = new ArchiveHeader(1, DateTimeOffset.UnixEpoch, "n1", 0, [StoreName.Keys]);
        await archive.WriteAsync(RecordKind.Header, header.ToBytes());
        foreach (var name in lost)
        {
            await archive.WriteAsync(RecordKind.Loss, name);
        }
        await archive.WriteAsync(RecordKind.StoreEnd, "nothing");
    }

    private async Task<BackupName?> CoverAsync(BackupStamp now, Func<Stream, Task> write)
    {
        var name = await Folder.CoverAsync(now, static () => { }, write, default);
        if (name is not null)
        {
            Folder.Prune(name);
        }
        return name;
    }

    private void AssertFiles(params BackupName[] expected) => Assert.Equal(
        expected.Select(static name => name.ToString()),
        _directory.GetFiles().Where(static file => file.Extension != ".lock").Select(static file => file.Name).Order());
}

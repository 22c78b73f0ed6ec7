using Synod.Hosting.Machines;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Storage.Disks;

namespace Synod.Node.Tests.Backup;

public sealed class RecoveryNoteTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-recovery-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_second_attempt_gets_the_certain_numbers_of_the_first()
    {
        var offline = new OfflineFiles(new LocalMachine());
        using var files = new LockedDirectory(_directory);
        Assert.Equal(17, new RecoveryNote(offline, files).Keep(group: 60, certain: 17));

        var second = new RecoveryNote(offline, files);
        Assert.Equal((17, 5), (second.Keep(group: 60, certain: 20), second.Keep(group: 6, certain: 5)));
        second.Delete();
        Assert.Equal(30, new RecoveryNote(offline, files).Keep(group: 60, certain: 30));
    }
}

using Synod.Hosting.Machines;
using Synod.Node.Directories;
using Synod.Node.Stores;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Node.Tests.Stores;

public sealed class IdentityWatchTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("synod-test-").FullName;

    public void Dispose() => Directory.Delete(_path, recursive: true);

    [Fact]
    public void A_failed_save_is_logged_although_its_owner_goes_on()
    {
        var (machine, log) = (new LocalMachine(), new CollectedLog(static () => { }));
        using var files = machine.Files.Lock(_path);
        var directory = NodeDirectory.Open(machine, files, NodeDirectory.NewRecord(machine, 1, new NodeId(1), "n1"));
        using var watch = new IdentityWatch(directory, new NodeJournals(machine, null!, log), TimeSpan.FromHours(1));
        File.Delete(Path.Combine(_path, "identity"));
        Directory.CreateDirectory(Path.Combine(_path, "identity")); // No file can replace it.

        directory.Identity.BeginSave(directory.Record);

        Assert.True(directory.Identity.Turn());
        var line = Assert.Single(log.Lines);
        Assert.Contains("stores no change of the members", line, StringComparison.Ordinal);
        Assert.Contains(Path.Combine(_path, "identity"), line, StringComparison.Ordinal);
    }
}

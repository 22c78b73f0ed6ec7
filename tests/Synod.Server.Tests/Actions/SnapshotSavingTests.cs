using Google.Protobuf;
using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

/// <summary>The command that saves a snapshot.</summary>
public sealed class SnapshotSavingTests : ClientCommandTest
{
    [Fact]
    public async Task A_saved_snapshot_replaces_a_file_only_with_force_and_leaves_no_incomplete_file()
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            await TestServer.ReadMessageAsync(context);
            var piece = new SnapshotResponse { Blob = ByteString.CopyFromUtf8("new"), RemainingBytes = 0 };
            await TestServer.SendAsync(context, piece);
            // etcd sends its hash after the piece that leaves no bytes.
            await TestServer.SendAsync(context, new SnapshotResponse { Blob = ByteString.CopyFromUtf8(" hash") });
            TestServer.End(context);
            return true;
        });
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        var file = Path.Combine(directory, "saved");
        var synced = new List<string>();
        await File.WriteAllTextAsync(file, "old");
        await File.WriteAllTextAsync(file + ".part", "left over, and readable by other users");
        Assert.Equal(1, await SaveAsync(force: false));
        Assert.Equal("old", await File.ReadAllTextAsync(file));
        Assert.Contains("--force", Error, StringComparison.Ordinal);
        Assert.Empty(synced);
        Assert.Equal(0, await SaveAsync(force: true));
        Assert.Equal("new hash", await File.ReadAllTextAsync(file));
        Assert.Equal([directory], synced);
        Assert.Equal([file], Directory.EnumerateFiles(directory));
        if (!OperatingSystem.IsWindows())
        {
            // A snapshot contains every value, including secrets.
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }
        Directory.Delete(directory, recursive: true);

        Task<int> SaveAsync(bool force) => SnapshotSaving.RunAsync(
            [server.Endpoint], TimeSpan.FromSeconds(30), file, force, synced.Add, OutputWriter, ErrorWriter, null,
            default);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_is_saved_with_a_warning_unless_its_member_has_a_quorum(bool hasQuorum)
    {
        await using var server = await TestServer.StartAsync(async context =>
        {
            if (context.Request.Path == "/etcdserverpb.KV/Range")
            {
                return !hasQuorum && await TestServer.Refusing(14, "etcdserver: no leader")(context);
            }
            await TestServer.ReadMessageAsync(context);
            await TestServer.SendAsync(context, new SnapshotResponse { Blob = ByteString.CopyFromUtf8("local") });
            TestServer.End(context);
            return true;
        });
        await using var healthy = await TestServer.StartAsync();
        var directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
        var file = Path.Combine(directory, "saved");
        Assert.Equal(0, await SnapshotSaving.RunAsync(
            [server.Endpoint, healthy.Endpoint], TimeSpan.FromSeconds(30), file, force: false, static _ => { },
            OutputWriter, ErrorWriter, null, default));
        Assert.Equal("local", await File.ReadAllTextAsync(file));
        Assert.Matches(
            hasQuorum ? "^$" : "^synod: warning: the snapshot can lack acknowledged writes.*no leader", Error);
        Directory.Delete(directory, recursive: true);
    }
}

namespace Synod.EndToEnd.Tests.Security;

/// <summary>The command runs as a process, because its login comes from variables.</summary>
public sealed class RevokeCommandTests : IDisposable
{
    private readonly DirectoryInfo _certs = Directory.CreateTempSubdirectory("synod-revoke-");

    public void Dispose() => _certs.Delete(recursive: true);

    [Fact]
    public async Task A_revocation_that_the_cluster_does_not_confirm_fails_and_leaves_the_list_alone()
    {
        await CertsAsync("init");
        await CertsAsync("user alice");
        var list = Path.Combine(_certs.FullName, "ca.crl");
        var before = await File.ReadAllBytesAsync(list);
        (string, string)[] login =
            [("SYNOD_ENDPOINTS", $"http://127.0.0.1:{TestPorts.Take()}"), ("SYNOD_USER", "root:secret")];

        var unconfirmed = await CertsAsync("revoke alice", login);
        Assert.True(unconfirmed.ExitCode == 1, unconfirmed.Everything);
        Assert.Matches("has NOT confirmed the revocation: .*--offline", unconfirmed.Error);
        Assert.Equal(before, await File.ReadAllBytesAsync(list));

        var offline = await CertsAsync("revoke alice --offline", login);
        Assert.True(offline.ExitCode == 0, offline.Everything);
        Assert.NotEqual(before, await File.ReadAllBytesAsync(list));
    }

    private async Task<CommandResult> CertsAsync(string words, params (string, string)[] variables) =>
        await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), ["certs", .. words.Split(' '), "--directory", _certs.FullName],
            variables, "");
}

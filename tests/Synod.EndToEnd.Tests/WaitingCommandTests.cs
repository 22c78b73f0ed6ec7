using System.Diagnostics;

namespace Synod.EndToEnd.Tests;

/// <summary>Commands whose input or server is unavailable.</summary>
public sealed class WaitingCommandTests
{
    [Fact]
    public async Task A_second_signal_does_not_abort_a_command()
    {
        var folder = Directory.CreateTempSubdirectory("synod-signal-");
        var pipe = Path.Combine(folder.FullName, "backup");
        await RunningCommand.RunAsync("mkfifo", pipe);
        string[] words = ["undo", pipe, "--prefix", "a/", "--endpoints", $"127.0.0.1:{TestPorts.Take()}"];
        using var command = Process.Start(
            new ProcessStartInfo(await SynodExecutable.PathAsync(), words) { RedirectStandardError = true })!;
        await TestCluster.WaitAsync("the command waits for a writer of the pipe", () => Task.FromResult(
            Directory.GetDirectories($"/proc/{command.Id}/task").Any(OpensPipe)));
        folder.Delete(recursive: true);

        Signals.Send(command.Id, Signals.Terminate);
        Signals.Send(command.Id, Signals.Interrupt);

        var error = await command.StandardError.ReadToEndAsync().WaitAsync(TestCluster.Patience);
        await command.WaitForExitAsync();
        Assert.True(command.ExitCode is 130 or 143, $"{command.ExitCode}: {error}");
    }

    [Fact]
    public async Task A_password_for_an_access_key_goes_to_the_endpoints_of_the_environment()
    {
        var closed = $"127.0.0.1:{TestPorts.Take()}";

        var result = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), ["access-key", "list", "--user", "ann:secret"],
            [("SYNOD_ENDPOINTS", closed)], "");

        Assert.Contains(closed, result.Error, StringComparison.Ordinal);
    }

    private static bool OpensPipe(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/wchan") is "wait_for_partner" or "fifo_open";
        }
        catch (IOException)
        {
            return false; // The thread has ended.
        }
    }
}

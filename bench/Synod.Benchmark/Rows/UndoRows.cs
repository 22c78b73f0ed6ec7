using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using ShellRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ShellClient>;

namespace Synod.Benchmark.Rows;

/// <summary>
/// Keys per second of <c>synod undo</c>, beside <c>synod bench</c>. An operation is a whole command, with its start.
/// That of the undo also includes the deletion before it.
/// </summary>
internal static class UndoRows
{
    private const int Keys = 100_000;

    private static readonly ShellRow[] Rows =
    [
        new("100,000 keys written by synod bench", static async (shell, me) =>
        {
            await shell.RunAsync("bench put", $"--keys={Keys}", $"--requests={Keys}");
            me.Weight = Keys;
        }),
        new("100,000 keys from a backup", static async (shell, me) =>
        {
            await shell.RunAsync("del", "--prefix", "k");
            var report = await shell.RunAsync("undo", BackupOf(shell), "--prefix", "k", "--yes");
            Expect.That(report.Contains($"{Keys}  created", StringComparison.Ordinal));
            me.Weight = Keys;
        }),
    ];

    public static Suite Suite { get; } = new(
        "undo", SynodServers.ForEtcd, [], [.. Rows.Select(static row => row with { Callers = 1, Data = BackUpAsync })]);

    private static string BackupOf(ShellClient shell) => Path.Combine(shell.Target.Cluster.Folder, "undo.backup");

    private static async Task BackUpAsync(ShellClient shell)
    {
        await shell.RunAsync("bench get", "--fill", $"--keys={Keys}", "--requests=1");
        await shell.RunAsync("backup", BackupOf(shell));
    }
}

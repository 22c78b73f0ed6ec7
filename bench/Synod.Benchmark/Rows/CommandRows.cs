using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using ShellRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ShellClient>;

namespace Synod.Benchmark.Rows;

/// <summary>The command <c>synod</c> beside <c>etcdctl</c>. Most of the time is that of the start.</summary>
internal static class CommandRows
{
    private const int LongText = 100_000;

    private static readonly ShellRow[] Rows =
    [
        new("put", static (shell, me) => shell.RunAsync("put", me.Key, Text(Content.Small))),
        new("put of 100 kB", static (shell, me) => shell.RunAsync("put", me.Key, Text(LongText))),
        Get("get", Content.Small),
        Get("get of 100 kB", LongText),
        new("del", static (shell, me) => shell.RunAsync("del", me.Key)),
        new("lock", static async (shell, me) =>
            Contains(await shell.RunAsync("lock", me.Key, "--", "echo", "held"), "held")),
        new("member list", static async (shell, _) => Contains(await shell.RunAsync("member list"), "n2")),
        new("status", static (shell, _) => shell.RunAsync("status"))
        {
            ForPeer = new ShellRow("status", static (shell, _) => shell.RunAsync("endpoint status", "--cluster"))
            { Callers = 3 },
        },
    ];

    public static Suite Suite { get; } =
        new("command", SynodServers.ForEtcd, [Peer.Etcd], [.. Rows.Select(static row => row with { Callers = 3 })]);

    private static string Text(int length) => Convert.ToHexString(Content.Fresh(length / 2).Span);

    private static void Contains(string output, string expected) =>
        Expect.That(output.Contains(expected, StringComparison.Ordinal));

    private static ShellRow Get(string name, int length) =>
        new(name, static async (shell, me) => Contains(await shell.RunAsync("get", me.Key), (string)me.State!))
        {
            Begin = (shell, me) =>
            {
                me.State = Text(length);
                return shell.RunAsync("put", me.Key, (string)me.State);
            },
        };
}

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Synod.Server.Learning;

namespace Synod.Server.Development.Live;

/// <summary>Shows the state of the nodes in the terminal, and executes the keys that the user presses.</summary>
internal sealed partial class LiveView(IReadOnlyList<DevNode> nodes, DevScreen screen, DevWatch watch) : IDisposable
{
    private static readonly TimeSpan DrawInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SampleTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TransferTimeout };
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private NodeRow[] _rows =
        [.. nodes.Select(static node => new NodeRow(node.Plan.Name, UrlOf(node, "").Authority))];
    private double[] _rates = [];
    private Task _transfer = Task.CompletedTask;

    /// <summary>Whether this process has a terminal. A background job would be stopped if it read a key.</summary>
    public static bool IsPossible => !Console.IsOutputRedirected && !Console.IsInputRedirected
        && Environment.GetEnvironmentVariable("TERM") != "dumb"
        && (OperatingSystem.IsWindows() || ForegroundGroup(0) == OwnGroup()) && Console.WindowHeight > 0;

    /// <summary>Runs until the cluster stops.</summary>
    public async Task RunAsync(CancellationTokenSource stopping)
    {
        using var resuming = OperatingSystem.IsWindows()
            ? null
            : PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => screen.ForgetPanel());
        var sampling = SampleAsync(TimeSpan.Zero, stopping.Token);
        await sampling.ConfigureAwait(false);
        while (true)
        {
            if (sampling.IsCompleted)
            {
                Take(await sampling.ConfigureAwait(false));
                sampling = SampleAsync(SampleInterval, stopping.Token);
            }
            if (IsPossible)
            {
                foreach (var key in CommandsIn(string.Concat(ReadKeys())))
                {
                    Press(key, stopping);
                }
                var panel = new LivePanel(StoryPrinter.MayColour(), Console.WindowWidth - 1, Console.WindowHeight - 1);
                screen.Show(events => panel.Draw(_rows, _rates, events));
            }
            await Task.Delay(DrawInterval, stopping.Token).ConfigureAwait(false);
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Discards pasted text. Otherwise the address in a suggested command would kill the nodes.</summary>
    public static string CommandsIn(string keys) =>
        keys.TrimEnd().All(static key => key is 'q' or 'l' or (>= '1' and <= '5')) ? keys.TrimEnd() : "";

    private static IEnumerable<char> ReadKeys()
    {
        while (Console.KeyAvailable)
        {
            yield return char.ToLowerInvariant(Console.ReadKey(intercept: true).KeyChar);
        }
    }

    private void Press(char key, CancellationTokenSource stopping)
    {
        if (key == 'q')
        {
            stopping.Cancel();
        }
        else if (key == 'l' && _transfer.IsCompleted)
        {
            _transfer = TransferAsync(stopping.Token);
        }
        else
        {
            nodes.ElementAtOrDefault(key - '1')?.KillOrRevive();
        }
    }

    private void Take(NodeSample?[] samples)
    {
        _rows = [.. _rows.Select((row, i) => row.After(samples[i]) with { AwaitsRevival = nodes[i].AwaitsRevival })];
        _rates = [.. _rates.Append(LivePanel.LeaderOf(_rows)?.WritesPerSecond ?? 0).TakeLast(LivePanel.RatesMax)];
        var states =
            samples.Select(static s => s is null ? default : new DevNodeState(s.HasLeader, s.Leads, (ulong)s.Round));
        foreach (var line in watch.Compare([.. states]))
        {
            screen.Say(line);
        }
    }

    private async Task<NodeSample?[]> SampleAsync(TimeSpan pause, CancellationToken stopping)
    {
        await Task.Delay(pause, stopping).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(SampleTimeout);
        return await Task.WhenAll(nodes.Select(node => SampleAsync(node, limit.Token))).ConfigureAwait(false);
    }

    private async Task<NodeSample?> SampleAsync(DevNode node, CancellationToken limit)
    {
        try
        {
            var metrics = await _http.GetStringAsync(UrlOf(node, "metrics"), limit).ConfigureAwait(false);
            return NodeSample.Parse(metrics, _clock.Elapsed);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return null; // The row of the node shows that it does not answer.
        }
    }

    private async Task TransferAsync(CancellationToken stopping)
    {
        var from = Array.IndexOf(_rows, LivePanel.LeaderOf(_rows));
        var to = Enumerable.Range(from + 1, _rows.Length - 1).Select(i => i % _rows.Length)
            .FirstOrDefault(i => _rows[i].Sample is { HasLeader: true }, -1);
        if (from < 0 || to < 0)
        {
            screen.Say("The leadership can move only from a leader to a running follower");
            return;
        }
        try
        {
            var status = await PostAsync(nodes[to], "status", "{}", stopping).ConfigureAwait(false);
            var target = $$"""{"targetID":"{{status["header"]!["member_id"]}}"}""";
            await PostAsync(nodes[from], "transfer-leadership", target, stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            screen.Say($"The leadership did not move: {e.Message}");
        }
    }

    private async Task<JsonNode> PostAsync(DevNode node, string call, string json, CancellationToken stopping)
    {
        using var body = new StringContent(json);
        using var answer = await _http.PostAsync(UrlOf(node, $"v3/maintenance/{call}"), body, stopping)
            .ConfigureAwait(false);
        var result = JsonNode.Parse(await answer.Content.ReadAsStringAsync(stopping).ConfigureAwait(false))!;
        return answer.IsSuccessStatusCode ? result : throw new HttpRequestException((string?)result["message"]);
    }

    private static Uri UrlOf(DevNode node, string path) => new($"{node.Plan.ClientUrl}/{path}");

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int ForegroundGroup(int descriptor);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int OwnGroup();
}

using System.Text.Json.Nodes;
using Synod.Server.CommandLine;
using Synod.Server.Tests.Apis;

namespace Synod.Server.Tests.Undo;

/// <summary>Runs <c>synod undo</c> against a node in this process that serves all stores.</summary>
public abstract class UndoTest : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-undo-");
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(3));
    private readonly int _port = TestPorts.Take(3);
    private NodeWithApis _node = null!;

    protected CancellationToken Deadline => _deadline.Token;

    protected string Endpoint => $"127.0.0.1:{_node.ClientPort}";

    protected string RedisAddress => $"127.0.0.1:{_port}";

    protected string S3Address => $"127.0.0.1:{_port + 1}";

    protected string TreeAddress => $"127.0.0.1:{_port + 2}";

    protected string Backup { get => field ??= Path.Combine(_directory.FullName, "backup"); set; }

    /// <summary>Runs after the plan of the next undo is made, and before its first write.</summary>
    protected Func<Task>? AfterPlan { get; set; }

    public virtual async ValueTask InitializeAsync() => _node = await NodeWithApis.StartAsync(
        NodeWithApis.Read(
            Path.Combine(_directory.FullName, "data"), $"--listen-redis-urls=redis://{RedisAddress}",
            $"--listen-s3-urls=http://{S3Address}", $"--listen-zookeeper-urls=zookeeper://{TreeAddress}"),
        Deadline);

    public virtual async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _deadline.Dispose();
        _directory.Delete(recursive: true);
    }

    /// <summary>The counts of the last line of JSON that are not 0, as in <c>create 2, equal 1</c>.</summary>
    public static string CountsOf(string output)
    {
        var last = JsonNode.Parse(output.Split('\n').Last(static line => line.StartsWith('{')))!;
        return string.Join(
            ", ",
            from count in last["counts"]!.AsObject() where (long)count.Value! > 0 select $"{count.Key} {count.Value}");
    }

    protected async Task<string> SynodAsync(string words, int exitCode = 0)
    {
        using var output = new PlanWatcher(this);
        using var error = new StringWriter();
        var actual = await SynodCommandLine.RunAsync([.. words.Split(' '), "--endpoints", Endpoint], output, error);
        Assert.True(actual == exitCode, $"Exit code {actual}: {output}{error}");
        return $"{output}{error}";
    }

    protected Task<string> BackUpAsync() => SynodAsync($"backup {Backup}");

    protected Task<string> RunUndoAsync(string words, int exitCode = 0) => SynodAsync(
        $"undo {Backup} {words} --redis-endpoints {RedisAddress} --s3-endpoints {S3Address} "
        + $"--zookeeper-endpoints {TreeAddress}",
        exitCode);

    /// <summary>Returns the counts of the result, or those of the plan if it has no writes.</summary>
    protected async Task<string> UndoAsync(string words, int exitCode = 0) =>
        CountsOf(await RunUndoAsync($"{words} --json --yes", exitCode));

    protected Task<string> PlanAsync(string words) => UndoAsync($"{words} --dry-run");

    private sealed class PlanWatcher(UndoTest test) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            if (test.AfterPlan is { } change && value?.Contains("\"plan\"", StringComparison.Ordinal) == true)
            {
                test.AfterPlan = null;
                Task.Run(change).GetAwaiter().GetResult();
            }
        }
    }
}

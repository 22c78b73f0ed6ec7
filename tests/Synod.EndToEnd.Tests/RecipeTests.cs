using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// Runs the examples of docs/protocols/recipes-in-python-and-the-shell.md while processes and servers die.
/// </summary>
public sealed partial class RecipeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly Dictionary<string, string> Examples = Example()
        .Matches(File.ReadAllText(
            Path.Combine(SynodExecutable.Root, "docs/protocols/recipes-in-python-and-the-shell.md")))
        .ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-recipes-").FullName;

    private string Servers => string.Join(',', Enumerable.Range(1, 3).Select(
        number => string.Create(CultureInfo.InvariantCulture, $"ipc://{_sockets}/n{number}")));

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Theory]
    [InlineData("lock", 1)]
    [InlineData("election", 1)]
    [InlineData("semaphore", 2)]
    public async Task The_next_client_follows_a_holder_that_dies_and_not_one_whose_server_dies(string recipe, int holders)
    {
        await using var cluster = await StartAsync();
        List<SampleProgram> programs = [];
        for (var i = 0; i <= holders; i++)
        {
            // Each comes after the one before has its place in the queue.
            await TestCluster.WaitAsync("the queue grows", async () => await CountEntriesAsync(cluster) == programs.Count);
            programs.Add(Run(recipe, $"client{i}"));
        }
        var waiting = programs[^1];
        foreach (var holder in programs.Take(holders))
        {
            await holder.WaitForLinesAsync(1);
        }
        await cluster.Nodes[0].KillAsync(); // All programs use it.
        await cluster.PutEventuallyAsync("goes on", "yes", cluster.Nodes[1], cluster.Nodes[2]);
        // The holders renew their leases through another server for longer than a lease lives.
        await Task.Delay(TimeSpan.FromSeconds(12));
        Assert.Empty(waiting.Lines);

        await programs[0].KillAsync();
        await waiting.WaitForLinesAsync(1);
        Assert.True(TokenOf(waiting) > TokenOf(programs[0]));
        await EndAllAsync(programs);
    }

    [Fact]
    public async Task Members_and_observers_see_who_comes_and_who_dies()
    {
        await using var cluster = await StartAsync();
        var (anna, observer) = (Run("member", "anna"), Run("observer"));
        await WaitForLineAsync(anna, "members: anna");
        var ben = Run("member", "ben");
        await WaitForLineAsync(anna, "members: anna ben");
        var leader = Run("election", "anna");
        await WaitForLineAsync(observer, "leader: anna");
        await cluster.Nodes[0].KillAsync();
        await ben.KillAsync();
        await leader.KillAsync();
        await TestCluster.WaitAsync("ben is gone", () => Task.FromResult(anna.Lines[^1] == "members: anna"));
        await WaitForLineAsync(observer, "leader: nobody");
        await EndAllAsync([anna, ben, observer, leader]);
    }

    [Fact]
    public async Task A_barrier_opens_when_all_are_there()
    {
        await using var cluster = await StartAsync();
        List<SampleProgram> programs = [Run("barrier", "a"), Run("barrier", "b")];
        await TestCluster.WaitAsync("two have come", async () => await CountEntriesAsync(cluster) == 2);
        await cluster.Nodes[0].KillAsync();
        await cluster.PutEventuallyAsync("goes on", "yes", cluster.Nodes[1], cluster.Nodes[2]);
        Assert.All(programs, program => Assert.Empty(program.Lines));
        programs.Add(Run("barrier", "c"));
        foreach (var program in programs)
        {
            await program.WaitForLinesAsync(1);
        }
        await EndAllAsync(programs);
    }

    [Fact]
    public async Task Settings_that_an_etcd_client_writes_reach_the_copies()
    {
        await using var cluster = await StartAsync();
        await cluster.PutEventuallyAsync("config/color", "red");
        var copy = Run("configuration");
        await WaitForLineAsync(copy, "at the start: {'config/color': 'red'}");
        await cluster.PutEventuallyAsync("config/color", "blue");
        await WaitForLineAsync(copy, "config/color = blue");
        await cluster.Nodes[0].KillAsync();
        await cluster.PutEventuallyAsync("config/color", "green", cluster.Nodes[1], cluster.Nodes[2]);
        await WaitForLineAsync(copy, "config/color = green");
        await EndAllAsync([copy]);
    }

    /// <summary>The holder is etcdctl, and the waiting client a ZeroMQ client.</summary>
    [Fact]
    public async Task Clients_of_etcd_and_ZeroMQ_wait_in_the_same_queue()
    {
        RunningCommand.Need("etcdctl", "etcd-client");
        await using var cluster = await StartAsync();
        await using var etcd = SampleProgram.Start(
            "-c", "import os, sys; os.environ['ETCDCTL_API'] = '3'; os.execvp('etcdctl', sys.argv[1:])", "etcdctl",
            "--endpoints", cluster.Endpoints, "lock", "--ttl=10", "locks/report", "--", "sh", "-c", "echo \"working with token $ETCD_LOCK_REV\"; sleep 1000");
        await etcd.WaitForLinesAsync(1);
        var waiting = Run("lock");
        await TestCluster.WaitAsync("both wait", async () => await CountEntriesAsync(cluster) == 2);
        Assert.Empty(waiting.Lines);
        await etcd.KillAsync();
        await waiting.WaitForLinesAsync(1);
        await EndAllAsync([waiting]);
    }

    private static long TokenOf(SampleProgram program) =>
        long.Parse(program.Lines[0].Split(' ')[^1], CultureInfo.InvariantCulture);

    private static Task WaitForLineAsync(SampleProgram program, string line) => TestCluster.WaitAsync(
        $"\"{line}\" is printed", () => Task.FromResult(program.Lines.Contains(line)));

    private static async Task EndAllAsync(IEnumerable<SampleProgram> programs)
    {
        foreach (var program in programs)
        {
            await program.DisposeAsync();
        }
    }

    /// <summary>The number of keys in the store: each client of these examples has one.</summary>
    private static async Task<int> CountEntriesAsync(TestCluster cluster)
    {
        using var client = cluster.PatientClient(cluster.Nodes[1]);
        var answer = await client.RangeAsync(
            new Protocol.Etcd.RangeRequest
            {
                Key = Google.Protobuf.ByteString.CopyFrom(0),
                RangeEnd = Google.Protobuf.ByteString.CopyFrom(0),
                CountOnly = true,
            },
            CancellationToken.None);
        return (int)answer.Count;
    }

    private Task<TestCluster> StartAsync() =>
        TestCluster.StartAsync(output, 3, "--listen-zeromq-urls", $"ipc://{_sockets}/{TestCluster.NodeName}");

    private SampleProgram Run(string recipe, params string[] arguments) =>
        SampleProgram.Start(["-c", Examples[recipe], Servers, .. arguments]);

    [GeneratedRegex(@"```python\n# (\w+)\.py\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();
}

using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests.Apis;

/// <summary>Nodes that could be taken for each other, on real ports.</summary>
[Trait("Category", "Slow")]
public sealed class IdentityTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(1));

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Every_command_refuses_two_clusters_even_if_they_have_the_same_id()
    {
        var advertised = $"--initial-advertise-peer-urls=http://{FreeAddress()}";
        string[] redis = [FreeAddress(), FreeAddress()];
        string[] zeo = [FreeAddress(), FreeAddress()];
        await using var one = await StartAsync("one", FlagsOf(0));
        await using var two = await StartAsync("two", FlagsOf(1));
        string[] etcd = [$"127.0.0.1:{one.ClientPort}", $"127.0.0.1:{two.ClientPort}"];
        var file = Path.Combine(_directory, "file");
        (string[] Endpoints, string[] Words)[] commands =
        [
            (etcd, ["status"]), (etcd, ["check"]), (etcd, ["put", "k", "v"]), (etcd, ["get", "k"]),
            (etcd, ["del", "k"]), (etcd, ["watch", "k"]), (etcd, ["member", "list"]), (etcd, ["backup", file]),
            (etcd, ["snapshot", "save", file]), (etcd, ["rows", "tables"]), (etcd, ["bench", "put", "--seconds=1"]),
            (redis, ["register", "set", "k", "v"]), (zeo, ["objects", "export", file]),
        ];

        foreach (var (endpoints, words) in commands)
        {
            Assert.Matches(
                @"^1 synod: .* cluster (\w+)/\w+, but .* cluster \1/\w+\. ",
                await RunAsync([.. words, $"--endpoints={endpoints[0]},{endpoints[1]}"]));
        }
        foreach (var (endpoints, words) in commands.Where(each => each.Words[0] is "put" or "register" or "objects"))
        {
            Assert.Matches("^0 ", await RunAsync([.. words, $"--endpoints={endpoints[0]},{endpoints[0]}"]));
        }

        string[] FlagsOf(int i) =>
            [advertised, $"--listen-redis-urls=redis://{redis[i]}", $"--listen-zeo-urls=zeo://{zeo[i]}"];
    }

    [Fact]
    public async Task A_watch_ends_when_another_cluster_takes_its_only_address()
    {
        var options = OptionsOf("one", []);
        var endpoints = $"--endpoints={options.ListenClientUrls[0]}";
        using var output = new StringWriter();
        Task<string> watch;
        await using (await NodeWithApis.StartAsync(options, _deadline.Token))
        {
            watch = RunAsync(["watch", "k", "--rev=1", endpoints], output);
            await RunAsync(["put", "k", "v", endpoints]);
            while (output.GetStringBuilder().Length == 0)
            {
                await Task.Delay(10, _deadline.Token);
            }
        }

        await using var other = await NodeWithApis.StartAsync(
            options with { DataDirectory = Path.Combine(_directory, "two") }, _deadline.Token);

        Assert.Matches("^1 synod: .* belongs to the cluster ", await watch);
    }

    [Fact]
    public Task A_second_process_of_a_member_gets_no_links() => StartSecondProcessAsync("http");

    [Fact]
    [Trait("Category", "System")]
    public Task A_second_process_of_a_member_gets_no_links_over_ZeroMQ() => StartSecondProcessAsync("zmq+tcp");

    private static string FreeAddress() => $"127.0.0.1:{TestPorts.Take()}";

    private async Task StartSecondProcessAsync(string scheme)
    {
        var urls = Enumerable.Range(0, 3).Select(_ => $"{scheme}://{FreeAddress()}").ToList();
        var starting = StartAsync("n1", FlagsOf(member: 0, listens: 0));
        await using var peer = await StartAsync("n2", FlagsOf(member: 1, listens: 1));
        await using var original = await starting;
        using var log = new CollectedLog(static () => { });

        var second = NodeHost.StartAsync(OptionsOf("second", FlagsOf(member: 0, listens: 2)), log, _deadline.Token);

        while (!(await peer.GetAsync("/check")).Contains("duplicate", StringComparison.Ordinal))
        {
            Assert.Equal(0, log.CountOf("Connected to"));
            await Task.Delay(50, _deadline.Token);
        }
        Assert.Equal(1, log.CountOf($"its address {urls[0]}, so this one at {urls[2]} waits"));
        await _deadline.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);

        string[] FlagsOf(int member, int listens) =>
        [
            $"--name=n{member + 1}", $"--initial-cluster=n1={urls[0]},n2={urls[1]}",
            $"--initial-advertise-peer-urls={urls[member]}", "--listen-peer-urls", urls[listens],
        ];
    }

    private async Task<string> RunAsync(string[] words, TextWriter? output = null)
    {
        using var error = new StringWriter();
        var code = await SynodCommandLine.RunAsync(words, output ?? TextWriter.Null, error).WaitAsync(_deadline.Token);
        return $"{code} {error}";
    }

    private NodeHostOptions OptionsOf(string name, string[] flags) =>
        NodeWithApis.Read(Path.Combine(_directory, name), flags);

    private Task<NodeWithApis> StartAsync(string name, string[] flags) =>
        NodeWithApis.StartAsync(OptionsOf(name, flags), _deadline.Token);
}

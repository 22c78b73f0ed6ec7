using System.Globalization;

namespace Synod.EndToEnd.Tests;

/// <summary>ZeroMQ clients against three real processes, of which some die.</summary>
public sealed class ZeroMqClientTests(ITestOutputHelper output) : IDisposable
{
    private const int Writes = 1500;

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-zeromq-").FullName;

    private string[] Flags => ["--listen-zeromq-urls", $"ipc://{_sockets}/{TestCluster.NodeName}"];

    private string Servers => string.Join(',', Enumerable.Range(1, 3).Select(
        number => string.Create(CultureInfo.InvariantCulture, $"ipc://{_sockets}/n{number}")));

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Claim("37")]
    [Fact]
    public async Task A_copy_of_a_subtree_gets_every_change_once_while_nodes_are_killed()
    {
        const string Writer = """
            import sys
            from synod_keys import Synod
            with Synod(sys.argv[1]) as synod:
                for number in range(int(sys.argv[2])):
                    if number == 100:
                        synod.call("close")  # The cluster can close a session at any time.
                    synod.call("put", f"config/{number % 7}", number)
                    print(number)
            """;
        await using var cluster = await TestCluster.StartAsync(output, 3, Flags);
        await using var follower = SampleProgram.Start(
            Path.Combine(SampleProgram.Samples, "synod_clone.py"), Servers, "config/");
        // The first line shows that the copy is complete. Otherwise it could begin with the latest of several changes.
        await cluster.PutEventuallyAsync("config/begin", "now");
        await follower.WaitForLinesAsync(1);
        await using var writer = SampleProgram.Start(
            "-c", Writer, Servers, Writes.ToString(CultureInfo.InvariantCulture));

        // Both programs begin with n1.
        await writer.WaitForLinesAsync(Writes / 4);
        await cluster.Nodes[0].KillAsync();
        await writer.WaitForLinesAsync(Writes / 2);
        Restart(cluster.Nodes[0]);
        await cluster.WaitUntilServingAsync(cluster.Nodes[0]);
        var leader = await cluster.LeaderAsync();
        await leader.KillAsync();
        await writer.EndAsync();

        await follower.WaitForLinesAsync(1 + Writes);
        Assert.Equal(
            Enumerable.Range(0, Writes).Select(number => string.Create(
                CultureInfo.InvariantCulture, $"config/{number % 7} {number}")),
            follower.Lines.Skip(1).Select(line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]));
    }

    [Fact]
    public async Task A_lock_has_one_holder_at_a_time_while_its_server_and_a_holder_are_killed()
    {
        const string Work = "echo begin $SYNOD_TOKEN >> $0; sleep 0.1; echo end $SYNOD_TOKEN >> $0";
        var log = Path.Combine(_sockets, "log");
        await using var cluster = await TestCluster.StartAsync(output, 3, Flags);

        // The first holder dies with the lock. Its lease ends, and the next one gets the lock.
        await using var dying = Lock("sh", "-c", "echo begin $SYNOD_TOKEN; sleep 1000");
        await dying.WaitForLinesAsync(1);
        List<SampleProgram> workers = [.. Enumerable.Range(0, 6).Select(_ => Lock("sh", "-c", Work, log))];
        await cluster.Nodes[0].KillAsync();
        await dying.KillAsync();
        foreach (var worker in workers)
        {
            await worker.EndAsync();
            await worker.DisposeAsync();
        }

        var lines = await File.ReadAllLinesAsync(log);
        Assert.Equal(2 * workers.Count, lines.Length);
        var last = TokenOf(dying.Lines[0]);
        foreach (var pair in lines.Chunk(2))
        {
            Assert.Equal(("begin", "end"), (pair[0].Split(' ')[0], pair[1].Split(' ')[0]));
            Assert.Equal(TokenOf(pair[0]), TokenOf(pair[1]));
            Assert.True(TokenOf(pair[0]) > last, "the tokens do not grow");
            last = TokenOf(pair[0]);
        }
    }

    /// <summary>The server answers until the client has the lock, and is then silent.</summary>
    [Fact]
    public async Task A_lock_is_lost_before_its_lease_ends_if_the_servers_are_silent()
    {
        const string Program = """
            import sys, threading, zmq
            from synod_lock import Lock
            ended = threading.Event()
            answers = {b"open": [b"1"], b"grant": [b"5", b"3"], b"lock": [b"7", b"key"]}
            def serve():
                while True:
                    client, command, _, sequence, *_ = server.recv_multipart()
                    if command == b"grant":
                        threading.Timer(3, ended.set).start()
                    if command in answers:
                        server.send_multipart([client, sequence, b"done", *answers[command]])
            server = zmq.Context.instance().socket(zmq.ROUTER)
            server.bind(sys.argv[1])
            threading.Thread(target=serve, daemon=True).start()
            lock = Lock(sys.argv[1], "report", seconds=3).__enter__()
            ended.wait()
            print("lost" if lock.lost.is_set() else "held")
            """;
        await using var program = SampleProgram.Start("-c", Program, $"ipc://{_sockets}/silent");
        Assert.Equal(["lost"], await program.EndAsync());
    }

    /// <summary>After a sleep, only the wall clock has advanced. The next renewal is minutes away.</summary>
    [Fact]
    public async Task A_lease_is_lost_after_its_machine_has_slept()
    {
        const string Program = """
            import sys, time, synod_lock
            synod_lock.Synod.call = lambda *_: [b"5"]
            lease = synod_lock.Lease(sys.argv[1], seconds=600).__enter__()
            awake = time.time
            time.time = lambda: awake() + 600
            print("lost" if lease.lost.wait(20) else "held")
            """;
        await using var program = SampleProgram.Start("-c", Program, $"ipc://{_sockets}/asleep");
        Assert.Equal(["lost"], await program.EndAsync());
    }

    /// <summary>Otherwise a barrier for three members could open although there were never more than two.</summary>
    [Fact]
    public async Task A_copy_that_starts_again_shows_no_mixture_of_two_states()
    {
        const string Program = """
            from synod_clone import Clone
            class Snapshot:
                def call(self, _):
                    return [b"1"]
                def list(self, _):
                    return {b"a": b"", b"c": b""}, 9
            clone = Clone.__new__(Clone)
            clone.synod, clone.prefix, clone.keys = Snapshot(), b"", {b"b": b"", b"c": b""}
            for _ in clone.start_again():
                print(len(clone.keys))
            """;
        await using var program = SampleProgram.Start("-c", Program);
        Assert.Equal(["2", "2"], await program.EndAsync());
    }

    private static long TokenOf(string line) => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);

    private SampleProgram Lock(params string[] command) =>
        SampleProgram.Start([Path.Combine(SampleProgram.Samples, "synod_lock.py"), Servers, "report", .. command]);

    private void Restart(NodeUnderTest node) => node.Start([.. Flags.Select(
        flag => flag.Replace(TestCluster.NodeName, node.Name, StringComparison.Ordinal))]);
}

using System.Security.Cryptography.X509Certificates;
using Synod.Client.ZeroMq;
using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>The same users and roles in the APIs for Redis, ZeroMQ and ZEO.</summary>
public sealed class OtherApiRightsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Only_S3_can_waive_certificates_and_then_it_serves_only_users()
    {
        var s3 = $"https://127.0.0.1:{TestPorts.Take()}";
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, 1, "--listen-s3-urls", s3, "--s3-keys-only");
        var keys = await CurlAsync("-u", "alice:alice-secret", "-d", "", $"{s3}/?access-key");
        Assert.StartsWith("aws_access_key_id=alice", keys.Output);
        Assert.Contains("AccessDenied", (await CurlAsync(s3)).Output);
        Assert.NotEqual(0, (await CurlAsync($"{secured.Https}/version")).ExitCode);
        await secured.AdministerAsync("auth disable");
        Assert.Contains("AccessDenied", (await CurlAsync(s3)).Output);

        Task<CommandResult> CurlAsync(params string[] arguments) =>
            RunningCommand.RunAsync("curl", ["-s", "--cacert", $"{secured.Files}/ca.crt", .. arguments]);
    }

    [Fact]
    public async Task A_Redis_user_reaches_only_its_keys()
    {
        (string Command, string Answer)[] dialogue =
        [
            ("get a/x", "NOAUTH"), ("hello 2", "NOAUTH"), ("eval return 0", "NOAUTH"), ("auth alice x", "WRONGPASS"),
            ("auth x", "WRONGPASS"), ("hello 2 auth default x", "WRONGPASS"), ("auth alice alice-secret", "OK"),
            ("set a/x 1", "OK"), ("get r/x", "nil"), ("get a0", "NOPERM"), ("getdel r/x", "NOPERM"),
            ("mget a/x b/x", "NOPERM"), ("mset a/x 1 b/x 1", "NOPERM"), ("mset a/x b/x", "OK"), ("del a/x r/x", "NOPERM"),
            ("keys a/*", "a/x"), ("keys a*", "NOPERM"), ("scan 0", "NOPERM"), ("scan 0 match a/* match *", "NOPERM"),
            ("randomkey", "NOPERM"), ("flushall", "NOPERM"), ("watch b/x", "NOPERM"), ("lock b/x me 1000", "NOPERM"),
            ("eval return 1 b/x", "NOPERM"), ("eval \"return redis.call('get','b/x')\" 1 a/x", "error"),
            ("publish a/c x", "0"), ("publish r/c x", "NOPERM"), ("pubsub channels", "NOPERM"),
            ("pubsub numsub b/c", "NOPERM"), ("eval_ro return 1 r/x", "nil"),
            ("eval \"return redis.call('publish',ARGV[1],1)\" 0 a/c", "0"),
            ("eval \"return redis.call('publish',ARGV[1],1)\" 0 r/c", "NOPERM"),
            ("multi", "OK"), ("set b/x 1", "NOPERM"), ("exec", "EXECABORT"), ("reset", "RESET"), ("get a/x", "NOAUTH"),
        ];
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        var answers = await RunningCommand.RunAsync(
            "redis-cli", ["--no-raw", "-s", $"{secured.Files}/redis"], [],
            string.Concat(dialogue.Select(step => step.Command + "\n")));
        // redis-cli prints the time of a slow command in a line of its own.
        var lines = answers.Output.Trim().Split('\n').Where(line => !line.EndsWith("s)", StringComparison.Ordinal)).ToList();
        Assert.All(dialogue, (step, index) => Assert.Contains(step.Answer, lines[index]));
        var get = $"register get a/x --endpoints {secured.Rediss} {secured.CertificateOf("bob")}";
        Assert.Contains("NOPERM", await SecuredCluster.SynodAsync(get));
        Assert.Equal("b/x\n", await SecuredCluster.SynodAsync($"{get} --user alice:alice-secret"));
    }

    [Fact]
    public async Task A_ZeroMQ_user_reaches_only_its_keys_and_sessions()
    {
        const string Program = """
            import sys, zmq
            def connect(user, kind=zmq.REQ):
                socket = zmq.Context.instance().socket(kind)
                if user:
                    socket.plain_username, socket.plain_password = user, user + b"-secret"
                socket.connect(sys.argv[1])
                return socket
            def ask(socket, line, session=b""):
                command, *arguments = line.split()
                socket.send_multipart([command, session, b"1", *arguments])
                return socket.recv_multipart()[1:]
            alice, bob = connect(b"alice"), connect(b"bob")
            assert ask(connect(None), b"open")[1] == b"denied"
            lease, own = ask(alice, b"grant 600")[1], ask(bob, b"grant 600")[1]
            session = ask(alice, b"open")[1]
            first = ask(alice, b"put a/x secret " + lease, session)
            for line in (b"get b/x", b"list b/", b"leader b/x", b"lock b/x " + own, b"keep " + own):
                assert ask(bob, line)[0] == b"done", line
            for line in (b"get a/x", b"list b", b"delete a/x", b"txn check a/x 0", b"leader a/x", b"lock a/x " + own,
                         b"keep " + lease, b"revoke " + lease):
                assert ask(bob, line)[1] == b"denied", line
            assert b"secret" not in ask(bob, b"list b/ a/")
            updates = connect(b"bob", zmq.SUB)
            updates.subscribe(b"1 a/")
            assert updates.recv_multipart()[1] == b"error"
            assert ask(bob, b"put b/x x", session)[1] == b"forgotten"
            ask(bob, b"close", session)
            assert first[0] == b"done" and ask(alice, b"put a/x secret " + lease, session) == first
            """;
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await using var program = SampleProgram.Start("-c", Program, $"ipc://{secured.Files}/zeromq");
        await program.EndAsync();
        await using var alice = new ZeroMqClient($"ipc://{secured.Files}/zeromq") { Login = new("alice", "alice-secret") };
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        await using var copy = alice.FollowAsync("a/x", patience.Token).GetAsyncEnumerator();
        Assert.True(await copy.MoveNextAsync());
        await secured.AdministerAsync("user revoke-role alice a");
        await Assert.ThrowsAsync<RefusedException>(async () => await copy.MoveNextAsync());
        await using var guesser = new ZeroMqClient($"ipc://{secured.Files}/zeromq") { Login = new("alice", "x") };
        Assert.Equal("denied", (await Assert.ThrowsAsync<RefusedException>(() => guesser.GetAsync("a/x"))).Reason);
    }

    [Fact]
    public async Task A_database_needs_the_permission_for_its_key()
    {
        const string Program = """
            import socket, ssl, subprocess, sys
            files, port = sys.argv[1:3]
            tls = ssl.create_default_context(cafile=files + "/ca.crt")
            tls.load_cert_chain(files + "/alice.crt", files + "/alice.key")
            link = tls.wrap_socket(socket.create_connection(("127.0.0.1", port)), server_hostname="localhost")
            def ask(message):
                link.sendall(len(message).to_bytes(4, "big") + message)
                return link.recv(1000)
            ask(b"M5")
            assert b"ReadOnlyError" in ask(b"\x94\x01\xc2\xa8register\x92\xa11\xc2")
            assert b"Error" not in ask(b"\x94\x02\xc2\xa8register\x92\xa11\xc3")
            assert b"ReadOnlyError" in ask(b"\x94\x03\xc2\xa4pack\x91\x01")
            subprocess.run(["etcdctl", *sys.argv[3:], "user", "revoke-role", "alice", "a"], check=True)
            try:
                assert ask(b"\x94\x04\xc2\xa4ping\x90") == b""
            except OSError:
                print("closed")
            """;
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.GrantAsync("a --zodb 1 --read-only");
        await using var store = ObjectStore.Connect<Root>(new Uri(secured.Zeos).Authority, options: new()
        {
            Tls = () => new()
            {
                ClientCertificates =
                    [X509Certificate2.CreateFromPemFile($"{secured.Files}/root.crt", $"{secured.Files}/root.key")],
                CertificateChainPolicy = new()
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                    CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{secured.Files}/ca.crt") },
                },
            },
        });
        await store.WriteAsync(root => Task.FromResult(root.Text = new string('x', 3 << 20)));
        Assert.Contains("permission denied", await ExportAsync($"unix://{secured.Files}/zeo"));
        Assert.Contains("permission denied", await ExportAsync($"{secured.Zeos} {secured.CertificateOf("bob")}"));
        Assert.Contains("exported", await ExportAsync($"{secured.Zeos} {secured.CertificateOf("alice")}"));
        await using var program = SampleProgram.Start(
            "-c", Program, secured.Files, $"{new Uri(secured.Zeos).Port}", "--user=root:root-secret",
            "--dial-timeout=60s", "--endpoints", secured.First.ClientUrl);
        await program.EndAsync();

        Task<string> ExportAsync(string endpoint) =>
            SecuredCluster.SynodAsync($"objects export {secured.Files}/Copy.fs --endpoints {endpoint}");
    }

    private sealed class Root
    {
        public string Text { get; set; } = "";
    }
}

using Synod.Client;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>Clients get their passwords first. Authentication is turned on while they are connected.</summary>
public sealed class EarlyLoginTests(ITestOutputHelper output)
{
    /// <summary>The user alice exists when the clients connect, and carol is added afterwards.</summary>
    private const string Program = """
        import socket, ssl, subprocess, sys, redis, zmq
        files, zeo_port = sys.argv[1:3]
        def administer(line):
            subprocess.run(["etcdctl", *sys.argv[3:], *line.split()], check=True, capture_output=True)
        def zeromq(user, password, kind=zmq.REQ):
            link = zmq.Context.instance().socket(kind)
            link.plain_username, link.plain_password, link.rcvtimeo, link.linger = user, password, 60000, 0
            link.connect(f"ipc://{files}/zeromq")
            return link
        def ask(link, line, session=b""):
            command, *arguments = line.split()
            link.send_multipart([command, session, b"1", *arguments])
            return link.recv_multipart()[1:]
        def connect_redis():
            link = redis.UnixDomainSocketConnection(f"{files}/redis")
            def command(line):
                link.send_command(*line.split())
                try:
                    return str(link.read_response())
                except redis.RedisError as error:
                    return "error " + str(error)
            return command
        def zeo(message):
            database.sendall(len(message).to_bytes(4, "big") + message)
            return database.recv(1000)

        logins = [(b"alice", b"alice-secret"), (b"carol", b"carol-secret")]
        requests, guesser = [zeromq(*login) for login in logins], zeromq(b"alice", b"wrong")
        updates = [zeromq(*login, zmq.SUB) for login in logins]
        for link in requests + [guesser]:
            assert ask(link, b"put a/x before")[0] == b"done"
        session = ask(requests[0], b"open")[1]
        for link in updates:
            link.subscribe(b"1 a/")
            link.recv_multipart()
        alice, default, wrong = connect_redis(), connect_redis(), connect_redis()
        assert "OK" in alice("auth alice alice-secret") and "OK" in default("auth default default-secret")
        assert "invalid username-password" in wrong("auth alice wrong")
        tls = ssl.create_default_context(cafile=files + "/ca.crt")
        tls.load_cert_chain(files + "/alice.crt", files + "/alice.key")
        database = tls.wrap_socket(socket.create_connection(("127.0.0.1", zeo_port)), server_hostname="localhost")
        zeo(b"M5")
        assert b"Error" not in zeo(b"\x94\x02\xc2\xa8register\x92\xa11\xc3")
        for user in ("carol", "default"):
            administer(f"user add {user}:{user}-secret")
            administer(f"user grant-role {user} a")
        assert "OK" in connect_redis()("auth default-secret")

        administer("auth enable")
        assert ask(requests[0], b"put a/x after", session)[0] == b"done"
        for link in requests:
            assert ask(link, b"get a/x")[0] == b"done" and ask(link, b"get b/x")[1] == b"denied"
        assert ask(guesser, b"get a/x")[1] == b"denied"
        for link in updates:
            while b"after" not in (frames := link.recv_multipart()):
                assert frames[1] != b"error", frames
        for command in (alice, default):
            assert "OK" in command("set a/x 1") and "no permissions" in command("set b/x 1")
        assert "Authentication required" in wrong("get a/x")
        assert zeo(b"\x94\x04\xc2\xa4ping\x90") != b""
        """;

    [Fact]
    public async Task A_right_login_works_before_and_after_authentication_is_turned_on()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.GrantAsync("a --zodb 1 --read-only");
        await secured.AdministerAsync("auth disable");
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        await using var etcd = new SynodClient(new SynodClientOptions
        {
            Endpoints = secured.First.ClientUrl,
            User = "alice",
            Password = "alice-secret",
            RequestTimeout = TestCluster.Patience,
        });
        await using var held = await etcd.Locks.AcquireAsync("a/lock");
        var lost = held.Lost;
        await using var changes =
            etcd.Keys.WatchAsync(KeyRange.Prefix("a/key"), 1, patience.Token).GetAsyncEnumerator();
        await ChangeAsync("a/key1");
        await using var program = SampleProgram.Start(
        [
            "-c", Program, secured.Files, $"{new Uri(secured.Zeos).Port}", "--dial-timeout=60s",
            "--command-timeout=60s", "--endpoints", secured.Https, .. secured.CertificateOf("root").Split(' '),
        ]);
        await program.EndAsync();
        await ChangeAsync("a/key2");
        Assert.False(lost.IsCancellationRequested);

        async Task ChangeAsync(string key)
        {
            Assert.IsType<Done>(await etcd.Keys.PutAsync(key, "x"));
            Assert.True(await changes.MoveNextAsync());
            Assert.Equal(key, changes.Current.Key);
        }
    }
}

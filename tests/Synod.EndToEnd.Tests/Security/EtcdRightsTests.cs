using System.Text;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>Users and roles through etcdctl, gRPC and the JSON gateway.</summary>
public sealed class EtcdRightsTests(ITestOutputHelper output)
{
    private const string Denied = "permission denied";

    [Fact]
    public async Task A_user_reaches_its_keys_and_not_one_byte_more()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        string[] allowed =
        [
            "put a/ x", "get a/ a0", "get r/ --prefix", "del a/ --prefix --prev-kv", "lock a/lock true", "member list",
            "endpoint status", "alarm list", "user get alice", "role get a",
        ];
        string[] denied =
        [
            "get a0", "get a", "get a a0", "get a/ a0\u0001", "get a/ r0", "get r/ --from-key", "get b/ --consistency=s",
            "put r/x x", "del r/x", "del a/ a1", "lock b/lock true", "elect b/x me", "watch b/x", "compaction 1", "defrag",
            $"snapshot save {secured.Files}/stolen", "endpoint hashkv", "move-leader 1", "member remove 1",
            "member add x --peer-urls=http://127.0.0.1:1", "user list", "user get bob", "role get b", "auth disable",
            "user grant-role alice root",
        ];
        await Assert.AllAsync(allowed, async line =>
            Assert.DoesNotMatch("(?i)error", await secured.EtcdctlAsync("alice", line)));
        await Assert.AllAsync(denied, async line => Assert.Contains(Denied, await secured.EtcdctlAsync("alice", line)));

        var token = await secured.TokenAsync("alice");
        var (own, foreign) = (Base64("a/"), Base64("b/"));
        (string Path, string Body)[] requests =
        [
            ("kv/range", $"{{'key':{own},'range_end':{Base64("a0\0")}}}"),
            ("kv/txn", $"{{'compare':[{{'key':{foreign}}}]}}"),
            ("kv/txn", $"{{'failure':[{{'request_put':{{'key':{foreign}}}}}]}}"),
            ("kv/txn", $"{{'success':[{{'request_txn':{{'success':[{{'request_range':{{'key':{foreign}}}}}]}}}}]}}"),
            ("lock/lock", $"{{'name':{foreign}}}"), ("lock/unlock", $"{{'key':{foreign}}}"),
            ("election/campaign", $"{{'name':{foreign}}}"), ("election/leader", $"{{'name':{foreign}}}"),
            ("election/observe", $"{{'name':{foreign}}}"),
            ("election/resign", $"{{'leader':{{'name':{own},'key':{foreign},'rev':1}}}}"),
            ("election/proclaim", $"{{'leader':{{'name':{own},'key':{foreign},'rev':1}}}}"),
            ("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE'}"),
        ];
        await Assert.AllAsync(requests, async request =>
            Assert.Contains(Denied, await secured.PostAsync(token, request.Path, request.Body)));
        Assert.Contains("header", await secured.PostAsync(token, "lock/lock", $"{{'name':{own}}}"));
    }

    [Fact]
    public async Task A_stranger_can_call_only_the_login_and_its_guesses_do_not_pile_up()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        using var grpc = new Api.Etcd.Tests.GrpcClient(secured.First.ClientUrl);
        var methods = new[] { KV.Descriptor, Watch.Descriptor, Lease.Descriptor, Cluster.Descriptor, Auth.Descriptor }
            .Append(Maintenance.Descriptor).SelectMany(service => service.Methods)
            .Where(method => method.Name is not ("Authenticate" or "AuthStatus"));
        await Assert.AllAsync(methods, async method => Assert.Equal(
            "etcdserver: user name is empty",
            (await grpc.FailAsync($"/{method.Service.FullName}/{method.Name}", new StatusRequest())).Message));
        var token = await secured.TokenAsync("root");
        string[] forgeries = [token[..^1], token + "A", token.Replace("synod.", "synod.A"), "synod.", "synod.____", "x"];
        await Assert.AllAsync(forgeries, async forged =>
            Assert.Contains("invalid auth token", await secured.PostAsync(forged, "auth/user/list")));

        var guesses = Enumerable.Range(0, 40)
            .Select(guess => secured.PostAsync("", "auth/authenticate", $"{{'name':'root','password':'{guess}'}}"));
        Assert.True(await Task.WhenEach(guesses).AnyAsync(async (answer, _) => (await answer).Contains("too many")));
        await secured.First.WaitForLineAsync("A login as root");
        Assert.True(await secured.Cluster.MetricAsync(secured.First, "synod_auth_logins_failed_total") > 0);
    }

    [Fact]
    public async Task The_lease_of_another_user_is_hidden_and_cannot_be_used()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output);
        await secured.PostAsync(await secured.TokenAsync("bob"), "lease/grant", "{'ID':7,'TTL':600}");
        Assert.Contains("found 0 leases", await secured.EtcdctlAsync("alice", "lease list"));
        Assert.Contains("OK", await secured.EtcdctlAsync("bob", "put b/x x --lease=7"));
        Assert.Contains("found 1 leases", await secured.EtcdctlAsync("bob", "lease list"));
        Assert.Contains("keepalived", await secured.EtcdctlAsync("bob", "lease keep-alive --once 7"));
        string[] lines = ["lease revoke 7", "lease keep-alive --once 7", "lease timetolive --keys 7", "put a/x x --lease=7"];
        await Assert.AllAsync(lines, async line => Assert.Contains(Denied, await secured.EtcdctlAsync("alice", line)));
    }

    [Claim("2")]
    [Fact]
    public async Task Tokens_and_users_reach_all_members_a_new_member_and_a_restored_backup()
    {
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, 3);
        var (cluster, token) = (secured.Cluster, await secured.TokenAsync("alice"));
        var asRoot = $"--endpoints {secured.Https} {secured.CertificateOf("root")} --timeout 60";
        var added = await cluster.NewNodeAsync("n4", "https");
        Assert.Contains("n4", await SecuredCluster.SynodAsync($"member add n4 {added.PeerUrl} {asRoot}"));
        added.Start([.. secured.Flags, "--initial-cluster-state", "existing", "--snapshot-count", "100"]);
        await cluster.WaitUntilVotingAsync(added);
        await TestCluster.WaitAsync("n4 has a snapshot", async () =>
            (await PutAsync(added)).Contains("header") && await cluster.MetricAsync(added, "synod_snapshots_taken") > 0);
        await added.KillAsync();
        added.Start(secured.Flags);
        await cluster.WaitUntilServingAsync(added);
        Assert.Contains(Denied, await secured.EtcdctlAsync("alice", "get b/x", added));
        await Assert.AllAsync(cluster.Nodes, async node => Assert.Contains("header", await PutAsync(node)));
        await secured.PostAsync(await secured.TokenAsync("root"), "auth/user/changepw", "{'name':'alice','password':'x'}");
        await Assert.AllAsync(cluster.Nodes, async node => Assert.Contains("invalid auth token", await PutAsync(node)));

        var backup = $"{secured.Files}/backup";
        output.WriteLine(await SecuredCluster.SynodAsync(
            $"snapshot save {backup} --endpoints {secured.Https} {secured.CertificateOf("root")}"));
        await using var restored = await TestCluster.StartAsync(output, [NodePlace.Here], async next => output.WriteLine(
            await SecuredCluster.SynodAsync($"snapshot restore {backup} --name n1 --initial-cluster {next.InitialCluster} "
                + $"--data-dir {next.Nodes[0].DataDirectory}")));
        Assert.Contains("OK", await secured.EtcdctlAsync("bob", "put b/x x", restored.Nodes[0]));
        Assert.Contains(Denied, await secured.EtcdctlAsync("bob", "get a/x", restored.Nodes[0]));

        Task<string> PutAsync(NodeUnderTest node) => secured.PostAsync(token, "kv/put", $"{{'key':{Base64("a/x")}}}", node);
    }

    private static string Base64(string key) => $"'{Convert.ToBase64String(Encoding.UTF8.GetBytes(key))}'";
}

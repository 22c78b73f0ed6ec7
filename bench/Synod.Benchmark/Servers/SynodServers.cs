using System.Net.Http.Headers;
using System.Text;
using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>Starts three nodes of <c>synod serve</c>, with the stores that one interface needs.</summary>
internal static class SynodServers
{
    public const string Name = "Synod";

    public static Cluster ForEtcd(Site site, string program) => Start(site, program, static (_, _) => []);

    public static Cluster ForZeroMq(Site site, string program) =>
        Start(site, program, Listening("zeromq-urls=tcp", Port.ZeroMq));

    public static Cluster ForRedis(Site site, string program)
    {
        var cluster = Start(site, program, Listening("redis-urls=redis", Port.Redis));

        // The first write of a build for the .NET runtime can time out while its code is compiled.
        cluster.WaitFor<RedisClient>(static async redis =>
        {
            await redis.Call("SET", "ready", "");
            await redis.Call("DEL", "ready");
        });
        return cluster;
    }

    public static Cluster ForZooKeeper(Site site, string program)
    {
        var cluster = Start(site, program, Listening("zookeeper-urls=zookeeper", Port.ZooKeeper));
        cluster.WaitFor<ZooKeeperClient>(static tree => tree.SyncAsync());
        return cluster;
    }

    public static Cluster ForZeo(Site site, string program)
    {
        var cluster = Start(site, program, Listening("zeo-urls=zeo", Port.Zeo));
        cluster.WaitFor<ZeoClient>(static zeo => zeo.LastTransactionAsync());
        return cluster;
    }

    /// <summary>It has a user, so that it checks signatures as the peers do.</summary>
    public static Cluster ForS3(Site site, string program)
    {
        var password = Guid.NewGuid().ToString();
        var cluster = site.Add(Name);
        File.WriteAllText($"{cluster.Folder}/password", password);
        cluster.Start(node =>
        [
            .. Serve(program, cluster, node), "--root-password-file=password",
            .. Listening("s3-urls=http", Port.S3)(cluster, node),
        ]);
        cluster.Retry(() => cluster.AccessKey = CreateAccessKey(cluster, password));
        Peer.CreateBucket(cluster);
        return cluster;
    }

    /// <summary>The flags that Synod and etcd share.</summary>
    public static string[] MemberFlags(Cluster cluster, int node) =>
    [
        $"--name=n{node}", $"--data-dir=n{node}", "--log-level=error", "--quota-backend-bytes=8589934592",
        $"--listen-client-urls=http://{cluster.AddressOf(Port.Etcd, node)}",
        $"--advertise-client-urls=http://{cluster.AddressOf(Port.Etcd, node)}",
        $"--listen-peer-urls=http://{cluster.AddressOf(Port.Members, node)}",
        $"--initial-advertise-peer-urls=http://{cluster.AddressOf(Port.Members, node)}",
        "--initial-cluster=" + string.Join(
            ',', Enumerable.Range(0, cluster.Nodes).Select(each =>
                $"n{each}=http://{cluster.AddressOf(Port.Members, each)}")),
    ];

    private static Cluster Start(Site site, string program, Func<Cluster, int, string[]> flags)
    {
        var cluster = site.Add(Name);
        cluster.CommandLine = program;
        cluster.Start(node => [.. Serve(program, cluster, node), .. flags(cluster, node)]);
        cluster.WaitFor<EtcdClient>(static etcd => etcd.GetAsync("ready"));
        return cluster;
    }

    // A build for the .NET runtime then optimizes each method at its first call. The native executable ignores it.
    private static string[] Serve(string program, Cluster cluster, int node) =>
        ["DOTNET_TieredCompilation=0", program, "serve", .. MemberFlags(cluster, node)];

    private static Func<Cluster, int, string[]> Listening(string flagAndScheme, Port port) =>
        (cluster, node) => [$"--listen-{flagAndScheme}://{cluster.AddressOf(port, node)}"];

    private static (string Id, string Secret) CreateAccessKey(Cluster cluster, string password)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"root:{password}")));
        using var answer =
            http.PostAsync($"http://{cluster.AddressOf(Port.S3, 0)}/?access-key", null).GetAwaiter().GetResult();
        var text = answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync().GetAwaiter().GetResult();
        return text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line =>
            line.Split('=', 2)).ToList()
            is [[_, var id], [_, var secret]]
            ? (id, secret)
            : throw new BenchmarkException("the answer has no access key");
    }
}

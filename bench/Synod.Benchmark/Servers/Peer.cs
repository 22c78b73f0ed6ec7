using System.Security.Cryptography;
using Synod.Benchmark.Clients;

namespace Synod.Benchmark.Servers;

/// <summary>A system that users choose instead of Synod. Each one syncs a write before it answers.</summary>
/// <param name="Program">A name in <c>PATH</c>, or an absolute path.</param>
/// <param name="Start">Starts it, and waits until it serves.</param>
internal sealed record Peer(string Program, Func<Site, string, Cluster> Start)
{
    public static Peer Etcd { get; } = new("etcd", StartEtcd);

    public static Peer Redis { get; } = new("redis-server", StartRedis);

    public static Peer ZooKeeper { get; } = new("/usr/share/java/zookeeper.jar", StartZooKeeper);

    public static Peer MinIO { get; } = new("minio", StartMinIO);

    public static Peer Garage { get; } = new("garage", StartGarage);

    public static Peer Zeo { get; } = new("runzeo", StartZeo);

    public string? Find() => Programs.Find(Program);

    public static void CreateBucket(Cluster cluster) => cluster.WaitFor<S3Client>(static async s3 =>
    {
        if (s3.Target.Node == 0 && !await s3.HasBucketAsync())
        {
            await s3.SendAsync("PUT", "");
        }
        await s3.SendAsync("PUT", "/ready");
    });

    private static Cluster StartEtcd(Site site, string program)
    {
        var cluster = site.Add("etcd");
        cluster.CommandLine = Programs.Find("etcdctl");
        cluster.Start(node => [program, .. SynodServers.MemberFlags(cluster, node)]);
        cluster.WaitFor<EtcdClient>(static etcd => etcd.GetAsync("ready"));
        return cluster;
    }

    private static Cluster StartRedis(Site site, string program)
    {
        var cluster = site.Add("one Redis", nodes: 1);
        cluster.Start(node =>
        [
            program, "--port", $"{cluster.PortOf(Port.Redis, node)}", "--bind", "127.0.0.1", "--save", "",
            "--appendonly", "yes", "--appendfsync", "always",
        ]);
        cluster.WaitFor<RedisClient>(static redis => redis.Call("GET", "ready"));
        return cluster;
    }

    private static Cluster StartZooKeeper(Site site, string jar)
    {
        var cluster = site.Add("ZooKeeper");
        cluster.WarmUpRounds = 10;
        var members = Enumerable.Range(0, cluster.Nodes).Select(
            node => $"server.{node + 1}={cluster.AddressOf(Port.Members, node)}:{cluster.PortOf(Port.Elections, node)}");
        cluster.Start(node =>
        {
            var folder = Directory.CreateDirectory($"{cluster.Folder}/n{node}").FullName;
            File.WriteAllText($"{folder}/myid", $"{node + 1}\n");
            File.WriteAllLines($"{folder}/zoo.cfg",
            [
                $"dataDir={folder}", $"clientPort={cluster.PortOf(Port.ZooKeeper, node)}",
                "clientPortAddress=127.0.0.1",
                "tickTime=2000", "initLimit=10", "syncLimit=5", "maxClientCnxns=0", "admin.enableServer=false",
                .. members,
            ]);
            return ["java", "-Xmx1500m", "-cp", jar, "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                $"{folder}/zoo.cfg"];
        });
        cluster.WaitFor<ZooKeeperClient>(static tree => tree.SyncAsync());
        return cluster;
    }

    /// <summary>One drive on each node: two parts of data and one of parity.</summary>
    private static Cluster StartMinIO(Site site, string program)
    {
        var cluster = site.Add("MinIO");
        cluster.AccessKey = ("bench", Hex(32));
        var drives = Enumerable.Range(0, cluster.Nodes).Select(
            node => $"http://{PrivateNetwork.SecondAddress}:{cluster.PortOf(Port.S3, node)}{cluster.Folder}/n{node}");

        // MINIO_CI_CD lets the drives share the root disk.
        cluster.Start(node =>
        [
            $"MINIO_ROOT_USER={cluster.AccessKey.Id}", $"MINIO_ROOT_PASSWORD={cluster.AccessKey.Secret}",
            "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CI_CD=1",
            program, "server", "--quiet", "--address", $":{cluster.PortOf(Port.S3, node)}", .. drives,
        ]);
        CreateBucket(cluster);
        return cluster;
    }

    /// <summary>Three copies, with syncs of data and metadata.</summary>
    private static Cluster StartGarage(Site site, string program)
    {
        var cluster = site.Add("Garage");
        cluster.AccessKey = ($"GK{Hex(24)}", Hex(64));
        var secret = Hex(64);
        cluster.Start(node =>
        {
            File.WriteAllText(SettingsOf(node), $"""
                metadata_dir = "{cluster.Folder}/n{node}/meta"
                data_dir = "{cluster.Folder}/n{node}/data"
                db_engine = "lmdb"
                replication_factor = 3
                metadata_fsync = true
                data_fsync = true
                compression_level = "none"
                rpc_secret = "{secret}"
                rpc_bind_addr = "{cluster.AddressOf(Port.Members, node)}"
                rpc_public_addr = "{cluster.AddressOf(Port.Members, node)}"
                [s3_api]
                s3_region = "{S3Client.Region}"
                api_bind_addr = "{cluster.AddressOf(Port.S3, node)}"
                """);
            return ["RUST_LOG=error", program, "-c", SettingsOf(node), "server"];
        });
        for (var node = 0; node < cluster.Nodes; node++)
        {
            var id = Manage(node, "node", "id", "-q");
            if (node > 0)
            {
                Manage(0, "node", "connect", id);
            }
            Manage(0, "layout", "assign", "-z", $"zone{node}", "-c", "100G", id.Split('@')[0]);
        }
        Manage(0, "layout", "apply", "--version", "1");
        Manage(0, "key", "import", "--yes", cluster.AccessKey.Id, cluster.AccessKey.Secret);
        Manage(0, "key", "allow", "--create-bucket", cluster.AccessKey.Id);
        CreateBucket(cluster);
        return cluster;

        string SettingsOf(int node) => $"{cluster.Folder}/{node}.toml";

        string Manage(int node, params string[] arguments)
        {
            var output = "";
            cluster.Retry(() => output = Programs.Run(program, ["-c", SettingsOf(node), .. arguments]));
            return output.Trim();
        }
    }

    private static Cluster StartZeo(Site site, string program)
    {
        var cluster = site.Add("one ZEO", nodes: 1);
        File.WriteAllText($"{cluster.Folder}/zeo.conf", $"""
            <zeo>
              address {cluster.AddressOf(Port.Zeo, 0)}
              msgpack true
            </zeo>
            <filestorage 1>
              path Data.fs
            </filestorage>
            """);
        cluster.Start(_ => [program, "-C", "zeo.conf"]);
        cluster.WaitFor<ZeoClient>(static zeo => zeo.LastTransactionAsync());
        return cluster;
    }

    private static string Hex(int digits) => RandomNumberGenerator.GetHexString(digits, lowercase: true);
}

using System.Net;
using System.Net.Sockets;
using Synod.Api.Etcd.Hosting;
using Synod.Api.S3;
using Synod.Api.Zeo;
using Synod.Api.Zeo.Databases;
using Synod.Blobs;
using Synod.Fuzz.Nodes;
using Synod.Hosting;
using Synod.Node.Settings;

namespace Synod.Fuzz.Tests;

/// <summary>A cluster of one node in this process, with real threads, files and sockets.</summary>
public sealed class RunningNode : IAsyncLifetime
{
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-fuzz-").FullName;
    private readonly BugLog _log = new();
    private NodeHost _host = null!;

    internal int EtcdPort { get; } = TestPorts.Take();

    internal int S3Port { get; } = TestPorts.Take();

    internal int ZeoPort { get; } = TestPorts.Take();

    public async ValueTask InitializeAsync()
    {
        var (client, peer) = (new NodeUrl("127.0.0.1", EtcdPort), new NodeUrl("127.0.0.1", TestPorts.Take()));
        var database = new ZeoDatabase("db");
        _host = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = _directory,
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = peer,
                InitialCluster = [new ClusterMember("n1", peer)],
                Groups = [database.GroupOf(1)],
                Blobs = new BlobOptions(),
                HttpApis = [static hosted => EtcdApi.For(hosted, [])],
                DedicatedHttpApis = [hosted => new S3Api(hosted, [$"http://127.0.0.1:{S3Port}"], _log)],
                ConnectionApis = [hosted => new ZeoApi(hosted, [database], [$"zeo://127.0.0.1:{ZeoPort}"], _log)],
            },
            _log);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
        _log.Dispose();
    }

    /// <summary>A connection whose reads and writes fail instead of hanging.</summary>
    internal static NetworkStream Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.SendTimeout = socket.ReceiveTimeout = (int)Patience.TotalMilliseconds;
        socket.Connect(IPAddress.Loopback, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Runs each input, and names the one that fails. Some must be accepted, and some refused.</summary>
    internal async Task RunAsync(IEnumerable<byte[]> inputs, Func<byte[], Task<bool>> run)
    {
        HashSet<bool> results = [];
        foreach (var input in inputs)
        {
            try
            {
                results.Add(await run(input));
                _log.ThrowIfAny();
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"The input in Base64: {Convert.ToBase64String(input)}", e);
            }
        }
        Assert.Equal(2, results.Count);
    }
}

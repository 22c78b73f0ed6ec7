using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo;
using Synod.Api.Zeo.Databases;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Client.Tests;

/// <summary>A cluster of one node in this process, which listens on a port, with a database for each test.</summary>
public sealed class ServerUnderTest : IAsyncLifetime
{
    private static readonly string[] Names =
        [.. Enumerable.Range(1, 13).Select(static number => string.Create(CultureInfo.InvariantCulture, $"t{number}"))];

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-objects-client-").FullName;
    private readonly int _port = TestPorts.Take();
    private NodeHost? _host;
    private int _used;

    /// <summary>The address as users write it.</summary>
    internal string Address => string.Create(CultureInfo.InvariantCulture, $"zeo://127.0.0.1:{_port}");

    internal IServer Server => TcpServer.Parse(Address)[0];

    public async ValueTask InitializeAsync()
    {
        var databases = Names.Select(static name => new ZeoDatabase(name)).ToArray();
        var (client, peer) = (new NodeUrl("127.0.0.1", TestPorts.Take()), new NodeUrl("127.0.0.1", TestPorts.Take()));
        _host = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = Path.Combine(_directory, "data"),
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = peer,
                InitialCluster = [new ClusterMember("n1", peer)],
                Groups = [.. databases.Select(
                    static (database, place) => database.GroupOf((uint)place + 1, isInMemory: true))],
                ConnectionApis = [hosted => new ZeoApi(hosted, databases, [Address], NullLoggerFactory.Instance)],
            },
            NullLoggerFactory.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The name of a database that no test has used.</summary>
    internal string NewDatabase() => Names[Interlocked.Increment(ref _used) - 1];
}

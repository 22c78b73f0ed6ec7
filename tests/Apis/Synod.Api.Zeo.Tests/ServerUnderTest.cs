using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Connections;
using Synod.Api.Zeo.Databases;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Node.Settings;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Tests;

/// <summary>A cluster of one node in this process, with a database for each test.</summary>
public sealed class ServerUnderTest : IAsyncLifetime
{
    private static readonly string[] Names = [.. Enumerable.Range(1, 40).Select(static number => $"t{number}")];

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-zeo-").FullName;
    private NodeHost? _host;
    private NodeUrl? _peer;
    private int _used;

    internal string SocketPath => Path.Combine(_directory, "zeo");

    internal int Databases { get; init; } = Names.Length;

    /// <summary>The node hosts the later databases too, but does not serve them.</summary>
    private int Served { get; set; } = Names.Length;

    internal ClientMemory Memory { get; init; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    internal Func<string, ZeoDatabase> Create { get; init; } =
        static name => new ZeoDatabase(name) { RemovesUnreachable = name != KeepingDatabase };

    internal bool RefusesLongWrites { get; init; }

    internal ZeoApi Api { get; private set; } = null!;

    internal CommandWindow Window => Api.WindowOf(new ZeoDatabase(Names[0]));

    public async ValueTask InitializeAsync()
    {
        var databases = Names.Take(Databases).Select(Create).ToArray();
        var (client, peer) = (FreeUrl(), _peer ??= FreeUrl());
        _host = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = Path.Combine(_directory, "data"),
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client],
                ListenPeerUrl = peer,
                InitialCluster = [new ClusterMember("n1", peer)],
                RefusesLongWrites = RefusesLongWrites,
                Groups = [.. databases.Select(static (database, place) => database.GroupOf((uint)place + 1))],
                ConnectionApis =
                [
                    hosted => Api = new ZeoApi(
                        hosted, [.. databases.Take(Served)], [$"unix://{SocketPath}"], NullLoggerFactory.Instance)
                    {
                        Memory = Memory,
                        Time = Time,
                    },
                ],
            },
            NullLoggerFactory.Instance);
    }

    /// <summary>Starts a node with the same data, and other settings.</summary>
    internal async Task RestartAsync(int served)
    {
        await _host!.DisposeAsync();
        Served = served;
        await InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>The name of a database for tests that store nothing.</summary>
    internal static string SharedDatabase => Names[^1];

    /// <summary>The name of a database whose packs remove no objects.</summary>
    internal static string KeepingDatabase => Names[^2];

    /// <summary>The name of a database that no test has used.</summary>
    internal string NewDatabase() => Names[Interlocked.Increment(ref _used) - 1];

    /// <summary>Until the task ends, the first database applies no commands and runs no queries.</summary>
    internal void HoldQueries(Task until) => _host!.Group(new ZeoDatabase(Names[0]).GroupName)
        .Submit(new ObjectQuery(linearizable: false, _ => until.Wait(), static _ => { }));

    /// <summary>Reads the first database.</summary>
    internal async Task<T> ReadAsync<T>(Func<ObjectTables, T> read) =>
        (await _host!.Group(new ZeoDatabase(Names[0]).GroupName)
            .QueryAsync(linearizable: true, state => read(((ObjectDatabase)state).Tables))).Value;

    internal static NodeUrl FreeUrl() => new("127.0.0.1", TestPorts.Take());
}

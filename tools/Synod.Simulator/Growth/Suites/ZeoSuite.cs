using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo;
using Synod.Api.Zeo.Connections;
using Synod.Api.Zeo.Databases;
using Synod.Engine.Lifecycle;
using Synod.Node.Stores.Groups;
using Synod.Simulation.Planted;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.Growth.Suites;

#pragma warning disable CA1001 // The API has only simulated timers, which end with their world.

/// <summary>The requests use the root object. A call without an answer is counted with its whole transaction.</summary>
internal sealed class ZeoSuite : Suite
{
    private const string Name = "main";
    private const int Transaction = 1;

    private static readonly StoreName Store = new(1, new ZeoDatabase(Name).GroupName, HasLog: true);
    private static readonly byte[] Zero = ZeoClient.IdOf(0);
    private static readonly byte[] Root = Zero;

    /// <summary>Two pickles of None, for the class and the state.</summary>
    private static readonly byte[] Record = [.. "N.N."u8];

    private readonly Dictionary<NodeMachine, ZeoDatabase> _databases = [];
    private MeteredCluster _cluster = null!;
    private ZeoApi _api = null!;
    private ZeoClient _client = null!;
    private byte[] _tid = Zero;
    private int _objects;

    public override Dimension[] Dimensions => [new("objects", 300), new("revisions of the object", 100)];

    public override StoreName[] Stores => [Store];

    public override NodeWorldOptions Options => new()
    {
        OwnGroup = process =>
            (_databases[process.Host] = new ZeoDatabase(Name, process.Time)).GroupOf(Store.Number, isInMemory: true),
    };

    private byte[] LastObject => ZeoClient.IdOf(_objects);

    private byte[] NextTid => ZeoClient.IdOf(BinaryPrimitives.ReadInt64BigEndian(_tid) + 1);

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        var groups = new GroupNodes(cluster.Entry.Life.Stores);
        _cluster = cluster;
        _api = new(groups, [_databases[cluster.Entry.Machine]], NullLoggerFactory.Instance) { Time = cluster.Time };
        await ConnectAsync();
        while (_objects < sizes[0])
        {
            await CommitAsync(() => RepeatAsync(100, _ => TellAsync("storea", NewObject(), Zero, Record)));
        }
        _tid = Zero; // The root has no revision yet.
        for (var i = 0; i < sizes[1]; i++)
        {
            await CommitAsync(StoreRootAsync);
        }
        _client.Close(); // The server would disconnect a client that is silent for the idle hour.
    }

    public override IEnumerable<Probe> Probes() => [.. Reads(), .. Iterators(), .. Writes()];

    public override Task<IEnumerable<string>> OperationsAsync()
    {
        var connection = PrivateFields.PartOf<ConcurrentDictionary<ZeoConnection, bool>>(_api).Keys.First();
        var calls = PrivateFields.PartOf<Dictionary<string, ZeoCall>>(PrivateFields.PartOf<CallDispatcher>(connection));
        return Task.FromResult<IEnumerable<string>>(calls.Keys);
    }

    private Probe[] Reads() =>
    [
        new("register", ConnectAsync),
        Ask("ping"),
        Ask("get_info"),
        Ask("server_status"),
        Ask("set_client_label", "label"),
        Ask("lastTransaction"),
        Ask("loadBefore", Root, NextTid),
        Ask("loadBefore, an older revision", Root, _tid),
        Ask("loadSerial", Root, _tid),
        Ask("getTid", Root),
        Ask("getInvalidations, since the last commit", _tid),
        Ask("history, a page", Root, 10),
        Ask("undoLog, a page", 0, 10),
        Ask("undoInfo, a filter without a match", 0, 10, new Dictionary<string, string> { ["user_name"] = "other" }),
        Ask("record_iternext", Root),
        Ask("copyTransactions, all", Zero, 0),
    ];

    private IEnumerable<Probe> Iterators()
    {
        object? iterator = null;
        yield return new("iterator_start", StartAsync);
        yield return new("iterator_next", () => _client.AskAsync("iterator_next", iterator), StartAsync);
        yield return new("iterator_record_start", StartRecordsAsync);
        object? records = null;
        yield return new(
            "iterator_record_next",
            () => _client.AskAsync("iterator_record_next", records),
            async () => records = await StartRecordsAsync());
        yield return new("iterator_gc", () => _client.AskAsync("iterator_gc", [new[] { iterator }]), StartAsync);

        async Task StartAsync() => iterator = await _client.AskAsync("iterator_start", _tid, null);
        Task<object> StartRecordsAsync() => _client.AskAsync("iterator_record_start", iterator, _tid);
    }

    private Probe[] Writes() =>
    [
        Commit("tpc_begin", StoreRootAsync),
        Commit("storea", StoreRootAsync),
        Commit("vote", StoreRootAsync),
        Commit("tpc_finish", StoreRootAsync),
        Commit("checkCurrentSerialInTransaction", async () =>
        {
            await TellAsync("checkCurrentSerialInTransaction", Root, _tid);
            await StoreRootAsync();
        }),
        new("tpc_abort", () => _client.AskAsync("tpc_abort", Transaction), () => VoteAsync(StoreRootAsync)),
        Commit("undoa", () => TellAsync("undoa", Convert.ToBase64String(_tid))),
        Commit("restorea", () => TellAsync("restorea", Root, NextTid, Record, null)),
        Commit("storeBlobStart", StoreBlobAsync),
        Commit("storeBlobChunk", StoreBlobAsync),
        Commit("storeBlobEnd", StoreBlobAsync),
        Commit("restoreBlobEnd", () => SendBlobAsync("restoreBlobEnd", NewObject(), NextTid, Record, null)),
        new("sendBlob", () => _client.AskAsync("sendBlob", LastObject, _tid)),
        new(
            "deleteObject",
            () => CommitAsync(() => TellAsync("deleteObject", LastObject, _tid)),
            () => CommitAsync(StoreBlobAsync)),
        new("restoreTransactions", RestoreAsync),
        Ask("new_oids"),
        new("pack", () => _client.AskAsync("pack", _cluster.Time.GetUtcNow().ToUnixTimeSeconds(), true))
        {
            RunsOnce = true,
        },
    ];

    private Probe Ask(string name, params object?[] arguments) =>
        new(name, () => _client.AskAsync(Probe.OperationOf(name), arguments));

    private Probe Commit(string name, Func<Task> changes) => new(name, () => CommitAsync(changes));

    private byte[] NewObject() => ZeoClient.IdOf(++_objects);

    private Task ConnectAsync()
    {
        _client?.Close();
        _client = new ZeoClient(new PipeClient(_cluster, _api));
        return _client.RegisterAsync(Name);
    }

    private Task TellAsync(string method, params object?[] arguments) =>
        _client.TellAsync(method, [.. arguments, Transaction]);

    private Task StoreRootAsync() => TellAsync("storea", Root, _tid, Record);

    private Task StoreBlobAsync() => SendBlobAsync("storeBlobEnd", NewObject(), Zero, Record);

    private async Task SendBlobAsync(string end, params object?[] arguments)
    {
        await _client.TellAsync("storeBlobStart");
        await _client.TellAsync("storeBlobChunk", Record);
        await TellAsync(end, arguments);
    }

    private async Task VoteAsync(Func<Task> changes)
    {
        await _client.TellAsync("tpc_begin", Transaction, "user", "description", null);
        await changes();
        await _client.AskAsync("vote", Transaction);
    }

    private async Task CommitAsync(Func<Task> changes)
    {
        await VoteAsync(changes);
        _tid = (byte[])await _client.AskAsync("tpc_finish", Transaction);
    }

    private async Task RestoreAsync()
    {
        object?[] record = [Root, Record, null];
        object?[] transaction = [NextTid, " ", "user", "description", null, new[] { record }];
        Paxos.Check.That(await _client.AskAsync("restoreTransactions", _tid, new[] { transaction }) is true);
        _tid = NextTid;
    }
}

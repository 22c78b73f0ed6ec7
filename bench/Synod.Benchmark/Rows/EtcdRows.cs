using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.Protocol.Etcd;
using static Synod.Benchmark.Clients.EtcdClient;
using static Synod.Benchmark.Rows.Content;
using EtcdRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.EtcdClient>;

namespace Synod.Benchmark.Rows;

/// <summary>The rows of etcd's API. Those with a name are also the peer's work for other interfaces.</summary>
internal static class EtcdRows
{
    public static EtcdRow PutSmall { get; } = new("put", static (etcd, _) => etcd.PutAsync($"put/{Any()}", Fresh()));

    public static EtcdRow PutLarge { get; } =
        new("put of 100 kB", static (etcd, me) => etcd.PutAsync(me.Key, Fresh(Large)));

    public static EtcdRow GetSmall { get; } = new("get", static (etcd, _) => GetAsync(etcd, false))
    { Data = FillAsync };

    public static EtcdRow GetLarge { get; } =
        new("get of 100 kB", static async (etcd, me) =>
            Expect.Same(Stored(me.Number, Large), (await etcd.GetAsync(me.Key)).Kvs[0].Value.Memory))
        { Begin = static (etcd, me) => etcd.PutAsync(me.Key, Stored(me.Number, Large)) };

    public static EtcdRow List { get; } = RangeOf("range of 100 keys", "get/00", 100);

    public static EtcdRow CompareAndSet { get; } = new("compare and set", static async (etcd, me) =>
    {
        Compare isUnchanged = new()
        { Key = Key(me.Key), Target = Compare.Types.CompareTarget.Mod, ModRevision = me.Version };
        var answer = await etcd.CommitAsync([isUnchanged], [Put(me.Key, Fresh())]);
        Expect.That(answer.Succeeded);
        me.Version = answer.Header.Revision;
    });

    public static EtcdRow Transaction { get; } = new("transaction of 100 puts", PutHundredAsync);

    public static EtcdRow Lock { get; } =
        new("lock and unlock", static (etcd, me) => LockAsync(etcd, me, me.Key)) { Begin = GrantAsync };

    public static EtcdRow Watch { get; } = Watched("put with a watcher", 1);

    public static Suite Suite { get; } = new("etcd", SynodServers.ForEtcd, [Peer.Etcd],
    [
        PutSmall,
        PutSmall with { Name = "put, one client", Callers = 1, Connections = 3 },
        PutSmall with { Name = "put, 64 in flight", Callers = 64, Connections = 3 },
        GetSmall,
        GetSmall with { Name = "get, one client", Callers = 1, Connections = 3 },
        GetSmall with { Name = "get, 64 in flight", Callers = 64, Connections = 3 },
        new EtcdRow("serializable get", static (etcd, _) => GetAsync(etcd, true)) { Data = FillAsync },
        List,
        RangeOf("range of 10,000 keys", "get/", Many) with { Callers = 3 },
        new EtcdRow("count of 10,000 keys", static async (etcd, _) => Expect.Equal(
            Many, (await etcd.RangeAsync(new() { Key = Key("get/"), RangeEnd = EndOf("get/"), CountOnly = true }))
                .Count))
        { Data = FillAsync },
        CompareAndSet,
        Transaction,
        new EtcdRow("put and delete", static async (etcd, me) =>
        {
            await etcd.PutAsync($"{me.NewKey}/", Fresh());
            Expect.Equal(1, (await etcd.DeleteAsync($"{me.NewKey}/")).Deleted);
        }),
        new EtcdRow("put and delete of 100 keys", static async (etcd, me) =>
        {
            await PutHundredAsync(etcd, me);
            Expect.Equal(100, (await etcd.DeleteAsync($"{me.Key}/")).Deleted);
        }),
        new EtcdRow("lease with a key, and its end", static async (etcd, me) =>
        {
            var lease = await etcd.GrantAsync();
            await etcd.PutAsync(me.Key, Fresh(), lease);
            await etcd.RevokeAsync(lease);
        }),
        new EtcdRow("renewal of a lease", static async (etcd, me) =>
        {
            me.State ??= etcd.Open("/etcdserverpb.Lease/LeaseKeepAlive");
            var answer = await etcd.AskAsync<LeaseKeepAliveResponse>(
                (GrpcCall)me.State, new LeaseKeepAliveRequest { ID = me.Version });
            Expect.That(answer.TTL > 0);
        }) { Begin = GrantAsync },
        Lock,
        Lock with { Name = "lock and unlock of one name", Operation = static (etcd, me) => LockAsync(etcd, me, "hot") },
        new EtcdRow("campaign and resign", static async (etcd, me) =>
        {
            var won = await etcd.CallAsync<CampaignResponse>(
                "/v3electionpb.Election/Campaign", new CampaignRequest { Name = Key(me.Key), Lease = me.Version });
            await etcd.CallAsync<ResignResponse>(
                "/v3electionpb.Election/Resign", new ResignRequest { Leader = won.Leader });
        }) { Begin = GrantAsync },
        Watch,
        Watched("put with 100 watchers", 100),
        PutLarge,
        GetLarge,
    ]);

    private static Task FillAsync(EtcdClient etcd) =>
        Content.FillAsync(Many, number => etcd.PutAsync($"get/{number:D4}", Stored(number)));

    private static async Task GetAsync(EtcdClient etcd, bool isSerializable)
    {
        var number = Any();
        Expect.Same(Stored(number), (await etcd.GetAsync($"get/{number:D4}", isSerializable)).Kvs[0].Value.Memory);
    }

    private static EtcdRow RangeOf(string name, string prefix, int count) => new(name, async (etcd, _) =>
    {
        var found = (await etcd.RangeAsync(new() { Key = Key(prefix), RangeEnd = EndOf(prefix) })).Kvs;
        Expect.Equal(count, found.Count);
        Expect.Same(Stored(count - 1), found[^1].Value.Memory);
    })
    { Data = FillAsync };

    private static async Task PutHundredAsync(EtcdClient etcd, Caller me) => Expect.Equal(
        100, (await etcd.CommitAsync([], Enumerable.Range(0, 100).Select(key => Put($"{me.Key}/{key}", Fresh()))))
            .Responses.Count);

    private static async Task GrantAsync(EtcdClient etcd, Caller me) => me.Version = await etcd.GrantAsync();

    private static async Task LockAsync(EtcdClient etcd, Caller me, string name)
    {
        var held = await etcd.CallAsync<LockResponse>(
            "/v3lockpb.Lock/Lock", new LockRequest { Name = Key(name), Lease = me.Version });
        await etcd.CallAsync<UnlockResponse>("/v3lockpb.Lock/Unlock", new UnlockRequest { Key = held.Key });
    }

    private static EtcdRow Watched(string name, int watchers) => new(name, static async (etcd, me) =>
    {
        var value = Fresh();
        await etcd.PutAsync(me.Key, value);
        foreach (var watch in (GrpcCall[])me.State!)
        {
            Expect.Same(value, (await watch.ReadAsync<WatchResponse>()).Events[0].Kv.Value.Memory);
        }
    })
    {
        Begin = async (etcd, me) =>
            me.State = await Task.WhenAll(Enumerable.Range(0, watchers).Select(_ => etcd.WatchAsync(me.Key))),
    };
}

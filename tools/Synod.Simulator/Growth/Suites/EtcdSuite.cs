using Google.Protobuf;
using Synod.Protocol.Etcd;
using Synod.Protocol.Grpc;

namespace Synod.Simulator.Growth.Suites;

/// <summary>Each key has one event in the history. Each other client has a lease and a watcher.</summary>
internal sealed class EtcdSuite : Suite
{
    private const long Lease = 1L << 50;
    private const long LeaseSeconds = 90_000;

    private static readonly ByteString Key = Bytes("own");
    private static readonly ByteString First = Bytes("keys/");
    private static readonly ByteString End = Bytes("keys0");

    private GrpcClient _client = null!;
    private EtcdMembers _members = null!;
    private int _keys;

    public override Dimension[] Dimensions => [new("keys and events", 500), new("leases and watchers", 300)];

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        _client = await GrpcClient.CreateAsync(cluster);
        _members = new EtcdMembers(cluster, _client);
        _keys = sizes[0];
        await PutAllAsync();
        await RepeatAsync(sizes[1], i => GrantAsync(Lease + i));
        await _client.WatchAsync([.. Enumerable.Range(0, sizes[1]).Select(
            static i => new WatchRequest { CreateRequest = new() { Key = Bytes($"watched/{i}") } })]);
    }

    public override IEnumerable<Probe> Probes() =>
        [.. Keys(), .. Leases(), .. Locks(), .. Users(), .. Maintenance(), .. _members.Probes(), .. Logins()];

    public override Task<IEnumerable<string>> OperationsAsync() => Task.FromResult(_client.Methods);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private Probe[] Keys() =>
    [
        new("KV.Put", () => PutAsync(Key)),
        Call("KV.Range", () => new RangeRequest { Key = Key }),
        Call("KV.Range, a page of all keys", () => new RangeRequest { Key = First, RangeEnd = End, Limit = 10 }),
        Call("KV.Range, a count of all keys", () => new RangeRequest { Key = First, RangeEnd = End, CountOnly = true }),
        Call("KV.Range, all keys", () => new RangeRequest { Key = First, RangeEnd = End }),
        Stream("KV.RangeStream, a page of all keys", new RangeRequest { Key = First, RangeEnd = End, Limit = 10 }),
        Call("KV.DeleteRange", () => new DeleteRangeRequest { Key = Key }, () => PutAsync(Key)),
        Call("KV.Txn", () => new TxnRequest
        {
            Compare = { new Compare { Key = Bytes("missing"), Version = 0 } },
            Success = { new RequestOp { RequestPut = new() { Key = Key } } },
        }),
        Stream("Watch.Watch", new WatchRequest { CreateRequest = new() { Key = First, RangeEnd = End } }),
        Stream(
            "Watch.Watch, one key from the first revision",
            new WatchRequest { CreateRequest = new() { Key = Key, StartRevision = 1 } },
            answers: 2),
    ];

    private Probe[] Leases() =>
    [
        new("Lease.LeaseGrant", () => GrantAsync(0)),
        Call("Lease.LeaseKeepAlive", () => new LeaseKeepAliveRequest { ID = Lease }),
        Call("Lease.LeaseTimeToLive", () => new LeaseTimeToLiveRequest { ID = Lease, Keys = true }),
        Call("Lease.LeaseRevoke", () => new LeaseRevokeRequest { ID = 1 }, async () =>
        {
            await GrantAsync(1);
            await _client.CallAsync("KV.Put", new PutRequest { Key = Key, Lease = 1 });
        }),
        Call("Lease.LeaseLeases", () => new LeaseLeasesRequest()),
    ];

    private IEnumerable<Probe> Locks()
    {
        var names = 0;
        var held = ByteString.Empty;
        var leader = new LeaderKey();
        yield return new("Lock.Lock", LockAsync);
        yield return Call("Lock.Unlock", () => new UnlockRequest { Key = held }, LockAsync);
        yield return new("Election.Campaign", CampaignAsync);
        yield return Call("Election.Proclaim", () => new ProclaimRequest { Leader = leader, Value = Key });
        yield return Call("Election.Leader", () => new LeaderRequest { Name = leader.Name });
        yield return new(
            "Election.Observe",
            () => _client.StreamAsync("Election.Observe", new LeaderRequest { Name = leader.Name }, count: 1));
        yield return Call("Election.Resign", () => new ResignRequest { Leader = leader }, CampaignAsync);

        async Task LockAsync() => held = LockResponse.Parser.ParseFrom(await _client.CallAsync(
            "Lock.Lock", new LockRequest { Name = Bytes($"lock{++names}"), Lease = Lease })).Key;

        async Task CampaignAsync() => leader = CampaignResponse.Parser.ParseFrom(await _client.CallAsync(
            "Election.Campaign", new CampaignRequest { Name = Bytes($"election{++names}"), Lease = Lease })).Leader;
    }

    private Probe[] Users() =>
    [
        Named("Auth.UserAdd", name => new AuthUserAddRequest { Name = name, Password = name }),
        Named("Auth.UserChangePassword", name => new AuthUserChangePasswordRequest { Name = name, Password = "new" }),
        Named("Auth.RoleAdd", name => new AuthRoleAddRequest { Name = name }),
        Named("Auth.UserGrantRole", name => new AuthUserGrantRoleRequest { User = name, Role = name }),
        Named("Auth.RoleGrantPermission", name =>
            new AuthRoleGrantPermissionRequest { Name = name, Perm = new() { Key = Key } }),
        Named("Auth.UserGet", name => new AuthUserGetRequest { Name = name }),
        Named("Auth.RoleGet", name => new AuthRoleGetRequest { Role = name }),
        Call("Auth.UserList", () => new AuthUserListRequest()),
        Call("Auth.RoleList", () => new AuthRoleListRequest()),
        Named("Auth.RoleRevokePermission", name => new AuthRoleRevokePermissionRequest { Role = name, Key = Key }),
        Named("Auth.UserRevokeRole", name => new AuthUserRevokeRoleRequest { Name = name, Role = name }),
        Named("Auth.UserDelete", name => new AuthUserDeleteRequest { Name = name }),
        Named("Auth.RoleDelete", name => new AuthRoleDeleteRequest { Role = name }),
        Call("Auth.AuthStatus", () => new AuthStatusRequest()),
    ];

    private IEnumerable<Probe> Maintenance()
    {
        var revision = 0L;
        yield return Call("Health.Check", () => new HealthCheckRequest());
        yield return Stream("Health.Watch", new HealthCheckRequest());
        yield return Call("Cluster.MemberList", () => new MemberListRequest());
        yield return Call("Maintenance.Status", () => new StatusRequest());
        yield return Call("Maintenance.Alarm", () => new AlarmRequest());
        yield return Call("Maintenance.Defragment", () => new DefragmentRequest());
        yield return Call("Maintenance.Hash", () => new HashRequest());
        yield return Call("Maintenance.HashKV", () => new HashKVRequest(), () => PutAsync(Key));
        yield return Compact("KV.Compact, a change of each key", PutAllAsync);
        yield return Compact("KV.Compact, changes of one key", () => PutAsync(Key));

        Probe Compact(string name, Func<Task> change) => Call(
            name,
            () => new CompactionRequest { Revision = revision, Physical = true },
            async () =>
            {
                await change();
                revision = PutResponse.Parser.ParseFrom(await PutAsync(Key)).Header.Revision;
            });
    }

    /// <summary>They come last, because they end the watchers.</summary>
    private IEnumerable<Probe> Logins()
    {
        const string Root = "root";
        yield return Call("Auth.AuthEnable", () => new AuthEnableRequest(), AddRootAsync) with { RunsOnce = true };
        yield return new("Auth.Authenticate", LogInAsync);
        yield return Call("Auth.AuthDisable", () => new AuthDisableRequest()) with { RunsOnce = true };

        async Task AddRootAsync()
        {
            await _client.CallAsync("Auth.UserAdd", new AuthUserAddRequest { Name = Root, Password = Root });
            await _client.CallAsync("Auth.UserGrantRole", new AuthUserGrantRoleRequest { User = Root, Role = Root });
        }

        async Task LogInAsync() => _client.Token = AuthenticateResponse.Parser.ParseFrom(await _client.CallAsync(
            "Auth.Authenticate", new AuthenticateRequest { Name = Root, Password = Root })).Token;
    }

    private Probe Call(string name, Func<IMessage> request, Func<Task>? prepare = null) =>
        new(name, () => _client.CallAsync(Probe.OperationOf(name), request()), prepare);

    /// <summary>Each repetition has a user and a role of its own.</summary>
    private Probe Named(string name, Func<string, IMessage> request)
    {
        var repetition = 0;
        return Call(name, () => request($"name{++repetition}"));
    }

    private Probe Stream(string name, IMessage request, int answers = 1) =>
        new(name, () => _client.StreamAsync(Probe.OperationOf(name), request, answers));

    private async Task PutAllAsync()
    {
        var puts = Enumerable.Range(0, _keys).Select(
            static i => new RequestOp { RequestPut = new() { Key = Bytes($"keys/{i:D6}"), Value = Key } });
        foreach (var some in puts.Chunk(50))
        {
            await _client.CallAsync("KV.Txn", new TxnRequest { Success = { some } });
        }
    }

    private Task<byte[]> PutAsync(ByteString key) =>
        _client.CallAsync("KV.Put", new PutRequest { Key = key, Value = key });

    private Task<byte[]> GrantAsync(long lease) =>
        _client.CallAsync("Lease.LeaseGrant", new LeaseGrantRequest { ID = lease, TTL = LeaseSeconds });
}

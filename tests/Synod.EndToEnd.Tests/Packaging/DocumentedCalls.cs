namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>
/// Source code that makes the calls of docs/dotnet/hosting-synod-in-dotnet.md and docs/dotnet/typed-state.md.
/// </summary>
internal static class DocumentedCalls
{
    /// <summary>What its route answers.</summary>
    public const string Expected =
        "keys 2 2, lock, b leads, member m, cached, secret, n1, restored 2, client, 1 EUR Paid, "
        + "counted 5, field refused, comparer refused";

    public const string Source = """
        using System.Text.Json.Serialization;
        using Microsoft.AspNetCore.DataProtection;
        using Microsoft.Extensions.Caching.Distributed;
        using Synod;
        using Synod.Client;
        using Synod.Contracts.Typed;

        internal static class Calls
        {
            public static void AddTo(IServiceCollection services)
            {
                services.AddServiceDiscovery().AddSynodCache().AddLeaderElected<Cleanup>();
                services.AddScheduled<Tick>("tick", "* * * * * *", options => options.TimeZone = "Europe/Berlin");
                services.AddDataProtection().PersistKeysToSynod();
            }

            public static async Task<string> RunAsync(IServiceProvider services)
            {
                var node = services.GetRequiredService<SynodNode>();
                var keys = services.GetRequiredService<IKeys>();
                var leases = services.GetRequiredService<ILeases>();
                await using var lease = await leases.GrantAsync(TimeSpan.FromMinutes(1));
                await using var held = await services.GetRequiredService<ILocks>().AcquireAsync("lock");
                var first = (await keys.PutAsync("k/a", "1", lease)).EnsureDone().Revision;
                (await keys.CompareAndSetAsync("k/a", first, "2")).EnsureDone();
                (await keys.CommitAsync(new KeyTransaction().IfHeld(held).Put("k/b", "2"))).EnsureDone();
                (await keys.DeleteAsync("k/c")).EnsureDone();
                var change = await keys.WatchAsync("k/b", first).FirstAsync();
                var listed = await keys.ListAsync(KeyRange.Prefix("k/"));

                var elections = services.GetRequiredService<IElections>();
                await using var leadership = await elections.CampaignAsync("election", "a");
                (await leadership.ProclaimAsync("b")).EnsureDone();
                var groups = services.GetRequiredService<IGroups>();
                await using var membership = await groups.JoinAsync("group", "member", "m");
                await services.GetRequiredService<IBarriers>().ArriveAsync("barrier", 1);

                var cache = services.GetRequiredService<IDistributedCache>();
                await cache.SetStringAsync("entry", "cached");
                var protector = services.GetRequiredService<IDataProtectionProvider>().CreateProtector("test");
                await node.Members.RemoveAsync("absent");
                await keys.WatchAsync("tick").FirstAsync();

                return string.Join(
                    ", ", $"keys {listed.Entries.Count} {change.Entry.Value}", held.Name,
                    $"{(await elections.ObserveAsync("election").FirstAsync()).Value} leads",
                    $"member {(await groups.ObserveAsync("group").FirstAsync())[0].Value}",
                    await cache.GetStringAsync("entry"), protector.Unprotect(protector.Protect("secret")),
                    (await node.Members.ListAsync())[0].Name, await RestoreAsync(node),
                    await ConnectAsync(services.GetRequiredService<IConfiguration>()["Synod:ClientUrl"]),
                    await ChangeTypesAsync(), await CountAsync(),
                    $"field {await TryAsync<Meters>(new Measure())}", $"comparer {await TryAsync<Tags>(new Tag())}");
            }

            private static async Task<string> TryAsync<T>(ICommand<T, int> command)
                where T : ContractState, new()
            {
                try
                {
                    await using var cluster = await SynodTestCluster.StartAsync(1, options =>
                    {
                        options.RequestTimeout = TimeSpan.FromMinutes(1);
                        options.AddStateMachine<T>("lossy");
                    });
                    return $"stored {await cluster.Nodes[0].StateMachine<T>("lossy").ExecuteAsync(command)}";
                }
                catch (Exception e)
                {
                    return e.Message.Contains("would not be stored") ? "refused" : e.ToString();
                }
            }

            private static async Task<string> CountAsync()
            {
                await using var cluster = await SynodTestCluster.StartAsync(3, options =>
                {
                    options.RequestTimeout = TimeSpan.FromMinutes(1);
                    options.AddRegisters();
                });
                await using var held = await cluster.Nodes[0].Registers.Locks.AcquireAsync("locks/count");
                var json = OrdersJson.Default.Int32;
                (await cluster.Nodes[1].Registers.PutAsync("count", 4, json)).EnsureDone();
                return $"counted {await cluster.Nodes[2].Registers.UpdateAsync("count", count => count + 1, json)}";
            }

            private static async Task<string> RestoreAsync(SynodNode node)
            {
                var backup = new MemoryStream();
                await node.BackupAsync(backup);
                await SynodNode.VerifyBackupAsync(new MemoryStream(backup.ToArray()));
                var options = new SynodNodeOptions { Name = "restored" }.AddStateMachine<Inventory>("inventory");
                await SynodNode.RestoreAsync(new MemoryStream(backup.ToArray()), options);
                await using var restored = await SynodNode.StartAsync(options);
                return $"restored {(await restored.Keys.GetAsync("k/b")).Value}";
            }

            private static async Task<string> ConnectAsync(string url)
            {
                await using var services = new ServiceCollection().AddSynodClient(url).BuildServiceProvider();
                var keys = services.GetRequiredService<IKeys>();
                (await keys.PutAsync("remote", "client")).EnsureDone();
                return $"{(await keys.GetAsync("remote")).Value}";
            }

            private static async Task<string> ChangeTypesAsync()
            {
                var isNewer = false;
                await using var cluster = await SynodTestCluster.StartAsync(3, options =>
                {
                    options.RequestTimeout = TimeSpan.FromMinutes(1);
                    if (isNewer)
                    {
                        options.AddStateMachine<NewerOrders>("orders");
                    }
                    else
                    {
                        options.AddStateMachine<Orders>("orders");
                    }
                });
                await cluster.Nodes[0].StateMachine<Orders>("orders").ExecuteAsync(new Pay(), "id");
                isNewer = true;
                await cluster.StopAsync(0);
                await cluster.RestartAsync(0);
                return await cluster.Nodes[0].StateMachine<NewerOrders>("orders").ReadAsync(
                    state => $"{state.Total.Value} {state.All["a"].Currency} {state.All["a"].Status}");
            }
        }

        internal sealed class Cleanup(IKeys keys) : ILeaderElected
        {
            public Task RunAsync(ILeadership leadership, CancellationToken stoppingToken) =>
                keys.PutAsync("config/Cleanup", "runs", stoppingToken);
        }

        internal sealed class Tick(IKeys keys) : IScheduledJob
        {
            public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) =>
                keys.PutAsync("tick", run.Id, cancellationToken);
        }

        internal enum Status { New, Paid }

        internal sealed record Order(Status Status) : OpenRecord;

        internal sealed record NewerOrder(Status Status) : OpenRecord
        {
            [StoredDefault("EUR")]
            public string Currency { get; init; } = "EUR";
        }

        internal sealed class Orders() : ContractState(OrdersJson.Default)
        {
            public Cell<long> Total => Cell("total", 0L);
            public Table<Order> All => Table<Order>("orders");
        }

        internal sealed class NewerOrders() : ContractState(OrdersJson.Default)
        {
            public Cell<long> Total => Cell("total", 0L);
            public Table<NewerOrder> All => Table<NewerOrder>("orders");
        }

        internal sealed record Pay : ICommand<Orders, Order>
        {
            public Order Apply(Orders state)
            {
                state.Total.Value++;
                return state.All["a"] = new(Status.Paid);
            }
        }

        internal sealed class Meter
        {
            private int _reading;

            public int Advance() => ++_reading;
        }

        internal sealed class Meters() : ContractState(OrdersJson.Default)
        {
            public Table<Meter> All => Table<Meter>("meters");
        }

        internal sealed record Measure : ICommand<Meters, int>
        {
            public int Apply(Meters state) => (state.All["a"] = new()).Advance();
        }

        internal sealed class Tags() : ContractState(OrdersJson.Default)
        {
            public Table<HashSet<string>> All => Table<HashSet<string>>("tags");
        }

        internal sealed record Tag : ICommand<Tags, int>
        {
            public int Apply(Tags state) => (state.All["a"] = new(StringComparer.OrdinalIgnoreCase) { "x" }).Count;
        }

        [JsonSerializable(typeof(int)), JsonSerializable(typeof(Meter)), JsonSerializable(typeof(Measure))]
        [JsonSerializable(typeof(HashSet<string>)), JsonSerializable(typeof(Tag))]
        [JsonSerializable(typeof(Pay)), JsonSerializable(typeof(Order)), JsonSerializable(typeof(NewerOrder))]
        internal sealed partial class OrdersJson : JsonSerializerContext;
        """;
}

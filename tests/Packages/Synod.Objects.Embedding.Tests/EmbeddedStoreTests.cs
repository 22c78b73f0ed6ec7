using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Objects.Client;

namespace Synod.Objects.Embedding.Tests;

public sealed class EmbeddedStoreTests
{
    private const string Name = "bank";
    private const int Accounts = 10;
    private const int Start = 100;

    /// <summary>On a busy machine, one transfer can lose against each of the others.</summary>
    private const int AttemptsMax = 1000;

    private sealed class Bank
    {
        public PersistentMap<int, Account> Accounts { get; } = new();

        public PersistentSet<Transfer> Transfers { get; } = new();

        public Ref<Account>? Fees { get; set; }
    }

    private sealed class Account
    {
        public int Balance { get; set; }
    }

    private sealed class Transfer
    {
        [Indexed]
        public int From { get; set; }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_node_that_refuses_long_writes_does_so_for_objects_and_keys()
    {
        await using var cluster = await SynodTestCluster.StartAsync(
            1, static options => options.AddObjectStore(Name).RefuseLongWrites = true);
        await using var store = cluster.OpenObjectStore<Bank>(Name);
        var refusal = await Assert.ThrowsAnyAsync<ObjectStoreException>(() => store.WriteAsync(async bank =>
        {
            for (var i = 0; i < 12_000; i++)
            {
                await bank.Accounts.SetAsync(i, new Account());
            }
        }));
        Assert.Contains("more than 12000 objects", refusal.Message, StringComparison.Ordinal);
        await CreateAccountsAsync(store);

        for (var i = 0; i < 40; i++)
        {
            (await cluster.Client.Keys.PutAsync($"k{i}{new string('x', 1_400_000)}", "")).EnsureDone();
        }
        var ofKeys = await Assert.ThrowsAsync<Synod.Client.SynodException>(
            () => cluster.Client.Keys.DeleteAsync(Synod.Client.KeyRange.Prefix("k")));
        Assert.False(ofKeys.IsOutcomeUnknown);
        Assert.Contains("--refuse-long-writes", ofKeys.Message, StringComparison.Ordinal);
    }

    private static Task CreateAccountsAsync(ObjectStore<Bank> store) => store.WriteAsync(async bank =>
    {
        for (var i = 0; i < Accounts; i++)
        {
            await bank.Accounts.SetAsync(i, new Account { Balance = Start });
        }
    });

    private static Task TransferAsync(ObjectStore<Bank> store, int from, int to) => store.WriteAsync(async bank =>
    {
        (await bank.Accounts.GetAsync(from))!.Balance--;
        (await bank.Accounts.GetAsync(to))!.Balance++;
        await bank.Transfers.AddAsync(new Transfer { From = from });
    });

    private static async Task CheckAsync(ObjectStore<Bank> store, int transfers)
    {
        await store.ReadAsync(async bank =>
        {
            Assert.Equal(Accounts * Start, await bank.Accounts.Select(entry => entry.Value.Balance).SumAsync());
            Assert.Equal(transfers, await bank.Transfers.CountAsync());
            var byAccount = 0;
            for (var i = 0; i < Accounts; i++)
            {
                byAccount += await bank.Transfers.Where(transfer => transfer.From == i).CountAsync();
            }
            Assert.Equal(transfers, byAccount);
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Transfers_on_all_nodes_keep_the_sum()
    {
        await using var cluster = await SynodTestCluster.StartAsync(3, options => options.AddObjectStore(Name));
        var options = new ObjectStoreOptions { AttemptsMax = AttemptsMax };
        var stores = cluster.Nodes.Select(node => node.OpenObjectStore<Bank>(Name, options)).ToList();
        await CreateAccountsAsync(stores[0]);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async worker =>
        {
            var random = new Random(worker);
            for (var i = 0; i < 20; i++)
            {
                await TransferAsync(stores[worker % 3], random.Next(Accounts), random.Next(Accounts));
            }
        }));
        foreach (var store in stores)
        {
            await CheckAsync(store, 120);
            await store.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Withdrawals_on_two_nodes_respect_a_sum_and_a_third_node_reads_each_one_at_once()
    {
        await using var cluster = await SynodTestCluster.StartAsync(3, options => options.AddObjectStore(Name));
        await using var first = cluster.OpenObjectStore<Bank>(Name);
        await using var second = cluster.Nodes[1].OpenObjectStore<Bank>(Name);
        await using var third = cluster.Nodes[2].OpenObjectStore<Bank>(Name);
        for (var round = 0; round < 30; round++)
        {
            await first.WriteAsync(static async bank =>
            {
                await bank.Accounts.SetAsync(0, new Account { Balance = 50 });
                await bank.Accounts.SetAsync(1, new Account { Balance = 50 });
            });
            Assert.Equal(100, await third.ReadAsync(SumAsync));
            await Task.WhenAll(WithdrawAsync(first, 0), WithdrawAsync(second, 1));
            Assert.Equal(0, await third.ReadAsync(SumAsync));
        }

        static async Task<long> SumAsync(Bank bank) =>
            await bank.Accounts.Select(static entry => entry.Value.Balance).SumAsync();

        static Task WithdrawAsync(ObjectStore<Bank> store, int account) => store.WriteAsync(async bank =>
        {
            if (await SumAsync(bank) >= 100)
            {
                (await bank.Accounts.GetAsync(account))!.Balance -= 100;
            }
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Every_transaction_is_carried_out_once_although_nodes_stop()
    {
        await using var cluster = await SynodTestCluster.StartAsync(3, options => options.AddObjectStore(Name));
        await using var store = cluster.OpenObjectStore<Bank>(Name, new() { AttemptsMax = AttemptsMax });
        await CreateAccountsAsync(store);
        var done = 0;
        using var stopped = new CancellationTokenSource();
        var workers = Enumerable.Range(0, 4).Select(async worker =>
        {
            while (!stopped.IsCancellationRequested)
            {
                await TransferAsync(store, worker, Accounts - 1 - worker);
                Interlocked.Increment(ref done);
            }
        }).ToList();
        for (var i = 0; i < 3; i++)
        {
            var enough = Volatile.Read(ref done) + 10;
            while (Volatile.Read(ref done) < enough && !workers.Exists(static worker => worker.IsFaulted))
            {
                await Task.Delay(1);
            }
            await cluster.StopAsync(i);
            await cluster.RestartAsync(i);
        }
        await stopped.CancelAsync();
        await Task.WhenAll(workers);
        await CheckAsync(store, done);
    }

    [Fact]
    public async Task Packing_removes_only_what_the_root_does_not_reach()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1, options => options.AddObjectStore(Name));
        await using var store = cluster.OpenObjectStore<Bank>(Name);
        await CreateAccountsAsync(store);
        await store.WriteAsync(bank => Task.FromResult(bank.Fees = new Account { Balance = 5 }));
        await TransferAsync(store, 1, 2);
        await store.PackAsync(TimeSpan.Zero);
        Assert.Equal(5, (await store.ReadAsync(bank => bank.Fees!.LoadAsync())).Balance);
        await CheckAsync(store, 1);
        var before = ObjectsOf(cluster);
        await store.WriteAsync(bank => Task.FromResult(bank.Fees = null));
        await store.PackAsync(TimeSpan.Zero);
        Assert.Equal(before - 1, ObjectsOf(cluster));
        await CheckAsync(store, 1);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Services_can_ask_for_a_store()
    {
        var directory = Directory.CreateTempSubdirectory("synod-objects-");
        try
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
            builder.Services
                .AddSynodMember(options => options.DataDirectory = Path.Combine(directory.FullName, "node"))
                .AddObjectStore<Bank>(Name);
            using var host = builder.Build();
            await host.StartAsync();
            var store = host.Services.GetRequiredService<ObjectStore<Bank>>();
            await CreateAccountsAsync(store);
            await CheckAsync(store, 0);
            await store.DisposeAsync();
            await host.StopAsync();
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_store_that_was_not_added_is_refused()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        Assert.Throws<ArgumentException>(() => cluster.OpenObjectStore<Bank>(Name));
    }

    private static long ObjectsOf(SynodTestCluster cluster) =>
        ((ObjectDatabase)cluster.Nodes[0].Host!.Group($"objects-{Name}").State.Machine).Progress.Objects;
}

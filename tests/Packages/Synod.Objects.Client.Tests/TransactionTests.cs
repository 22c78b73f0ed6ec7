namespace Synod.Objects.Client.Tests;

public sealed class TransactionTests
{
    private readonly TestDatabase _database = new();

    private sealed class Bank
    {
        public PersistentMap<string, Account> Accounts { get; } = new();

        public Ref<Account>? Largest { get; set; }

        public int Audits { get; set; }
    }

    private sealed class Account
    {
        public string Owner { get; set; } = "";

        public int Balance { get; set; }
    }

    private async Task<ObjectStore<Bank>> OpenAsync(int attemptsMax = 20)
    {
        var store = _database.Open<Bank>(attemptsMax);
        await store.WriteAsync(async bank =>
        {
            var ada = new Account { Owner = "ada", Balance = 100 };
            await bank.Accounts.SetAsync("ada", ada);
            await bank.Accounts.SetAsync("ben", new Account { Owner = "ben", Balance = 100 });
            bank.Largest = ada;
        });
        return store;
    }

    [Fact]
    public async Task An_object_is_the_same_instance_on_every_way_to_it()
    {
        var store = await OpenAsync();
        await store.ReadAsync(async bank =>
        {
            Assert.False(bank.Largest!.IsLoaded);
            Assert.Throws<InvalidOperationException>(() => bank.Largest.Value);
            var ada = await bank.Accounts.GetAsync("ada");
            Assert.Equal("ada", ada!.Owner);
            Assert.Same(ada, await bank.Largest.LoadAsync());
            Assert.Same(ada, bank.Largest.Value);
        });
    }

    [Fact]
    public async Task Only_objects_that_have_changed_are_written()
    {
        var store = await OpenAsync();
        await store.WriteAsync(async bank =>
        {
            (await bank.Accounts.GetAsync("ada"))!.Balance += 10;
            await bank.Accounts.GetAsync("ben");
        });
        Assert.Single(_database.Commits[^1].Writes);
        var commits = _database.Commits.Count;
        await store.WriteAsync(async bank => (await bank.Accounts.GetAsync("ada"))!.Balance += 0);
        Assert.Equal(commits, _database.Commits.Count);
    }

    [Fact]
    public async Task The_second_of_two_transactions_runs_again_with_the_new_state()
    {
        var store = await OpenAsync();
        var runs = 0;
        var seen = await store.WriteAsync(async bank =>
        {
            var ada = await bank.Accounts.GetAsync("ada");
            if (++runs == 1)
            {
                await store.WriteAsync(async other => (await other.Accounts.GetAsync("ada"))!.Balance = 7);
            }
            return ++ada!.Balance;
        });
        Assert.Equal((2, 8), (runs, seen));
    }

    [Fact]
    public async Task A_transaction_that_always_conflicts_is_given_up()
    {
        var store = await OpenAsync(attemptsMax: 3);
        var runs = 0;
        await Assert.ThrowsAsync<ConflictException>(() => store.WriteAsync(async bank =>
        {
            bank.Audits = ++runs;
            await store.WriteAsync(other => Task.FromResult(other.Audits -= 1));
        }));
        Assert.Equal(3, runs);
        Assert.Equal(-3, await store.ReadAsync(bank => Task.FromResult(bank.Audits)));
    }

    [Fact]
    public async Task An_exception_ends_the_transaction_and_nothing_is_stored()
    {
        var store = await OpenAsync();
        await Assert.ThrowsAsync<NotSupportedException>(() => store.WriteAsync(async bank =>
        {
            (await bank.Accounts.GetAsync("ada"))!.Balance = 0;
            throw new NotSupportedException();
        }));
        Assert.Equal(100, (await store.ReadAsync(bank => bank.Accounts.GetAsync("ada")))!.Balance);
    }

    [Fact]
    public async Task All_reads_of_a_transaction_see_the_same_moment()
    {
        var store = await OpenAsync();
        await store.ReadAsync(async bank =>
        {
            await store.WriteAsync(async other =>
            {
                (await other.Accounts.GetAsync("ada"))!.Balance -= 50;
                (await other.Accounts.GetAsync("ben"))!.Balance += 50;
            });
            Assert.Equal(100, (await bank.Accounts.GetAsync("ada"))!.Balance);
            Assert.Equal(100, (await bank.Accounts.GetAsync("ben"))!.Balance);
        });
        Assert.Equal(150, (await store.ReadAsync(bank => bank.Accounts.GetAsync("ben")))!.Balance);
    }

    /// <summary>
    /// Each of two transactions takes money if the sum is high enough. Only one may, if they run one after the other.
    /// </summary>
    [Fact]
    public async Task A_transaction_runs_again_if_an_object_that_it_has_only_read_changes()
    {
        var store = await OpenAsync();
        var isFirst = true;

        async Task TakeAsync(Bank bank, string owner)
        {
            var (ada, ben) = ((await bank.Accounts.GetAsync("ada"))!, (await bank.Accounts.GetAsync("ben"))!);
            if (isFirst)
            {
                isFirst = false;
                await store.WriteAsync(other => TakeAsync(other, "ben"));
            }
            if (ada.Balance + ben.Balance >= 150)
            {
                (owner == "ada" ? ada : ben).Balance -= 150;
            }
        }

        await store.WriteAsync(bank => TakeAsync(bank, "ada"));
        var left = await store.ReadAsync(async bank =>
            (await bank.Accounts.GetAsync("ada"))!.Balance + (await bank.Accounts.GetAsync("ben"))!.Balance);
        Assert.Equal(50, left);
    }

    [Fact]
    public async Task A_new_object_from_outside_is_stored_once_although_the_transaction_runs_twice()
    {
        var store = await OpenAsync();
        var eve = new Account { Owner = "eve" };
        var runs = 0;
        await store.WriteAsync(async bank =>
        {
            await bank.Accounts.SetAsync("eve", eve);
            bank.Largest = eve;
            bank.Audits = 1;
            if (++runs == 1)
            {
                await store.WriteAsync(other => Task.FromResult(other.Audits = 5));
            }
        });
        Assert.Equal(2, runs);
        await store.ReadAsync(async bank =>
            Assert.Same(await bank.Accounts.GetAsync("eve"), await bank.Largest!.LoadAsync()));
    }

    [Fact]
    public async Task An_object_of_another_transaction_is_refused()
    {
        var store = await OpenAsync();
        var ada = await store.ReadAsync(bank => bank.Accounts.GetAsync("ada"));
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(
            () => store.WriteAsync(bank => bank.Accounts.SetAsync("again", ada!)));
        Assert.Contains("Load it in this one", refused.Message, StringComparison.Ordinal);
        var late = await store.ReadAsync(bank => Task.FromResult(bank.Accounts));
        await Assert.ThrowsAsync<InvalidOperationException>(() => late.GetAsync("ada"));
    }
}

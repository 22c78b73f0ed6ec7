using Synod.Objects.Client;

namespace Synod.Objects.Transfers;

internal sealed class Bank
{
    public PersistentMap<int, Account> Accounts { get; set; } = new();

    public PersistentMap<long, int> Journal { get; set; } = new();

    public long Counter { get; set; }
}

internal sealed class Account
{
    public long Balance { get; set; }
}

/// <summary>One kind of transaction. Its function gets the root and the number of the transaction.</summary>
internal sealed record Load(string Name, int Clients, bool Writes, Func<Bank, long, Task> Work)
{
    private const int Accounts = 1000;

    private static long s_number;

    public static Load[] All { get; } =
    [
        new("read an account", 1, Writes: false, static (bank, number) => AccountAsync(bank, number)),
        new("read an account, 8 clients", 8, Writes: false, static (bank, number) => AccountAsync(bank, number)),
        new("transfer", 1, Writes: true, TransferAsync),
        new("transfer, 8 clients", 8, Writes: true, TransferAsync),
        new("append to a map, 8 clients", 8, Writes: true, static (bank, number) => bank.Journal.SetAsync(number, 1)),
        new("read 100 accounts, change one", 1, Writes: true, SumAsync),
        new("transfer, each fourth changes the root, 8 clients", 8, Writes: true, CountAndTransferAsync),
    ];

    public static async Task FillAsync(Bank bank)
    {
        bank.Accounts = new();
        bank.Journal = new();
        for (var i = 0; i < Accounts; i++)
        {
            await bank.Accounts.SetAsync(i, new Account());
        }
    }

    public static async Task FillCacheAsync(Bank bank) => await bank.Accounts.ToListAsync();

    /// <returns>How often the function ran, and how many transactions had too many conflicts.</returns>
    public async Task<(int Runs, int GivenUp)> RunAsync(ObjectStore<Bank> store, int count)
    {
        var runs = 0;
        var givenUp = 0;
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (_, _) =>
        {
            var number = Interlocked.Increment(ref s_number);
            try
            {
                await (Writes ? store.WriteAsync(RunOnceAsync) : store.ReadAsync(RunOnceAsync));
            }
            catch (ConflictException)
            {
                Interlocked.Increment(ref givenUp);
            }

            Task RunOnceAsync(Bank bank)
            {
                Interlocked.Increment(ref runs);
                return Work(bank, number);
            }
        });
        return (runs, givenUp);
    }

    private static async Task<Account> AccountAsync(Bank bank, long number) =>
        (await bank.Accounts.GetAsync((int)(number * 7919 % Accounts)))!;

    private static async Task TransferAsync(Bank bank, long number)
    {
        (await AccountAsync(bank, 2 * number)).Balance--;
        (await AccountAsync(bank, (2 * number) + 1)).Balance++;
    }

    private static Task CountAndTransferAsync(Bank bank, long number)
    {
        bank.Counter += number % 4 == 0 ? 1 : 0;
        return TransferAsync(bank, number);
    }

    private static async Task SumAsync(Bank bank, long number)
    {
        var sum = await bank.Accounts.Range(0, 99).Select(static entry => entry.Value.Balance).SumAsync();
        (await bank.Accounts.GetAsync(Accounts - 1))!.Balance = sum + number;
    }
}

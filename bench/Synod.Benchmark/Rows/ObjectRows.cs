using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.Objects.Client;
using static Synod.Benchmark.Rows.Content;
using ObjectRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ObjectClient>;

namespace Synod.Benchmark.Rows;

internal sealed class Bank
{
    public PersistentMap<int, Account> Accounts { get; set; } = new();
}

internal sealed class Account
{
    public int Number { get; set; }

    public long Balance { get; set; }
}

/// <summary>
/// Transactions on C# objects. The peer gets raw calls of ZEO's protocol, which cost its client much less.
/// </summary>
internal static class ObjectRows
{
    public static Suite Suite { get; } = new("ObjectStore", SynodServers.ForZeo, [Peer.Zeo],
    [
        new ObjectRow("read of an object", static (objects, _) =>
            objects.Store.ReadAsync(static bank => AccountAsync(bank, Any())))
        { Data = FillAsync, Connections = 3, ForPeer = ZeoRows.Load },
        Changing("change of an object", 1),
        Changing("change of 100 objects", 100),
    ]);

    private static Task FillAsync(ObjectClient objects) => objects.Store.WriteAsync(static async bank =>
    {
        for (var number = 0; number < Many; number++)
        {
            await bank.Accounts.SetAsync(number, new Account { Number = number });
        }
    });

    private static async Task<Account> AccountAsync(Bank bank, int number)
    {
        var account = await bank.Accounts.GetAsync(number);
        Expect.That(account?.Number == number);
        return account!;
    }

    private static ObjectRow Changing(string name, int count) =>
        new(name, (objects, me) => objects.Store.WriteAsync(async bank =>
    {
        for (var number = me.Number * count; number < (me.Number + 1) * count; number++)
        {
            (await AccountAsync(bank, number)).Balance++;
        }
    }))
        { Data = FillAsync, Connections = 3, ForPeer = ZeoRows.Committing(name, count, 64) };
}

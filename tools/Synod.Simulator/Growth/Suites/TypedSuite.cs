using System.Reflection;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Serving;
using Synod.Paxos;
using Synod.Simulation.WholeNodes;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Simulator.Growth.Suites;

/// <summary>
/// A table with three indexes. Each probe is a command that also writes a cell, so that the replicas check its reads.
/// </summary>
internal sealed class TypedSuite : Suite
{
    private static readonly UpkeepMembers Members = new("self", ["self"], ["self"], static _ => false);
    private static readonly Type[] Types =
        [typeof(Table<>), typeof(RowRange<>), typeof(RowSequence<>), typeof(TableIndex<>), typeof(Cell<>)];

    private readonly Shop _shop = new();
    private StateMachineNode _node = null!;
    private int _orders;

    public override Dimension[] Dimensions => [new("rows", 300)];

    public override StoreName[] Stores => [NodeWorld.Group];

    public override NodeWorldOptions Options => new()
    {
        OwnGroup = static _ =>
            new() { Number = NodeWorld.Group.Number, Name = NodeWorld.Group.Text, Create = static _ => new Shop() },
    };

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        _node = cluster.Entry.Find(NodeWorld.Group)!.Log!;
        await FinishAsync(Upkeep.Register(Members, long.MaxValue));
        foreach (var index in _shop.Schema.Indexes)
        {
            await FinishAsync(Upkeep.Build(index));
        }
        while (_orders < sizes[0])
        {
            await ExecuteAsync(shop => Enumerable.Range(0, 100).All(_ => Add(shop)));
        }
    }

    public override IEnumerable<Probe> Probes() =>
    [
        Of("Cell.Value", static shop => shop.Commands.Value > 0),
        Of("Cell.Reset", static shop =>
        {
            var commands = shop.Commands.Value;
            shop.Commands.Reset();
            var isReset = shop.Commands.Value == 0;
            shop.Commands.Value = commands; // Other probes take unique codes from it.
            return isReset;
        }),
        Of("Table.TryAdd", Add),
        Of("Table.Remove", shop => shop.Orders.Remove($"{_orders--:D6}")),
        Of("Table.Item", static shop =>
        {
            shop.Orders["000001"] = shop.Orders["000001"] with { Code = -shop.Commands.Value };
            return true;
        }),
        Of("Table.TryGetValue", static shop => shop.Orders.TryGetValue("000001", out _)),
        Of("Table.ContainsKey", static shop => shop.Orders.ContainsKey("000001")),
        Of("Table.Count", static shop => shop.Orders.Count > 0),
        Page("Table.Keys", static shop => shop.Orders.Keys),
        Page("Table.Values", static shop => shop.Orders.Values),
        Page("Table.Range", static shop => shop.Orders.Range("000100", null)),
        Page("Table.WithPrefix", static shop => shop.Orders.WithPrefix("0")),
        Of(
            "RowSequence.GetEnumerator, all rows of a table",
            static shop => shop.Orders.All(static pair => pair.Value.Code != 0)),
        Of("Table.Index, a count", static shop => shop.ByCustomer.Find("ann").Count > 0),
        Of("Table.UniqueIndex, one row", static shop => shop.ByCode.Find(7).Single().Value.Code == 7),
        new("Table.ExpiryIndex, one row expires", ExpireAsync, () => ExecuteAsync(
            static shop => shop.Orders.TryAdd("expired", new Order("bob", 0, DateTimeOffset.UnixEpoch)))),
        Page("TableIndex.Find", static shop => shop.ByCustomer.Find("ann")),
        Page("TableIndex.Range", static shop => shop.ByCode.Range(100, null)),
        Of("RowRange.Count", static shop => shop.Orders.WithPrefix("0").Count > 0),
        Of("RowRange.Page", static shop => shop.ByCustomer.Find("ann").Page(10).Next is not null),
        Page("RowRange.Keys", static shop => shop.ByCustomer.Find("ann").Keys),
        Page("RowRange.Values", static shop => shop.ByCustomer.Find("ann").Values),
        Page("RowRange.Descending", static shop => shop.Orders.WithPrefix("0").Descending()),
        Of("RowSequence.GetEnumerator, all rows", static shop => shop.ByCustomer.Find("ann").ToList().Count > 0),
        Of("RowSequence.Count", static shop => shop.ByCustomer.Find("ann").Values.AsEnumerable().Count() > 1),
        Of("RowSequence.Last", static shop => shop.ByCustomer.Find("ann").Last().Value.Code != 0),
        Of("RowSequence.LastOrDefault", static shop => shop.Orders.Values.LastOrDefault() is not null),
        Page("RowSequence.Reverse", static shop => shop.Orders.Reverse()),
    ];

    public override Task<IEnumerable<string>> OperationsAsync() => Task.FromResult(
        from type in Types
        from member in type.GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
        where member is PropertyInfo or MethodInfo { IsSpecialName: false }
        select $"{type.Name.Split('`')[0]}.{member.Name}");

    private Probe Of(string name, Func<Shop, bool> succeeds) => new(name, () => ExecuteAsync(succeeds));

    private Probe Page<T>(string name, Func<Shop, IEnumerable<T>> rows) =>
        Of($"{name}, a page", shop => rows(shop).Take(10).ToList().Count == 10);

    private bool Add(Shop shop) =>
        shop.Orders.TryAdd($"{++_orders:D6}", new Order("ann", _orders, DateTimeOffset.UnixEpoch.AddYears(100)));

    private Task ExecuteAsync(Func<Shop, bool> succeeds) => CommitAsync(new ShopCommand(succeeds));

    private async Task ExpireAsync()
    {
        await FinishAsync(Upkeep.ReportTime(Members, DateTimeOffset.UnixEpoch.AddDays(1)));
        await FinishAsync(Upkeep.Expire(
            _shop.Schema.Indexes.Single(static index => index.Definition.Kind == IndexKind.Expiry), Members));
    }

    private async Task FinishAsync(Upkeep.Step step)
    {
        while (step.IsDue(_shop, await ReadAsync()))
        {
            await CommitAsync(step);
        }
    }

    private async Task<Rows> ReadAsync() =>
        (await _node.QueryAsync(linearizable: false, static state => ((Shop)state).Rows)).Value;

    private async Task CommitAsync(IWork work)
    {
        var builder = new TransactionBuilder(_shop, await ReadAsync(), writer: 1, conflicts: 0);
        builder.TryAdd(work, out var attempt);
        if (attempt.Error is { } error)
        {
            throw new InvalidOperationException("The command has failed.", error);
        }
        Check.That(TransactionOutcome.IsCommitted((await _node.ExecuteAsync(builder.Transaction.ToBytes())).Value));
    }
}

internal sealed record Order(string Customer, int Code, DateTimeOffset Until) : OpenRecord;

internal sealed class Shop() : ContractState(ShopJson.Default)
{
    public Cell<int> Commands => Cell("commands", 0);

    public Table<Order> Orders => Table<Order>("orders");

    public TableIndex<Order> ByCustomer => Orders.Index(nameof(Order.Customer));

    public TableIndex<Order> ByCode => Orders.UniqueIndex(nameof(Order.Code));

    public TableIndex<Order> Expiry => Orders.ExpiryIndex(nameof(Order.Until));
}

internal sealed class ShopCommand(Func<Shop, bool> succeeds) : IWork
{
    public string Name => nameof(ShopCommand);

    public object? Run(ContractState machine, UnitOfWork work)
    {
        var shop = (Shop)machine.With(work);
        Check.That(succeeds(shop));
        shop.Commands.Value++;
        work.Close();
        return null;
    }
}

[JsonSerializable(typeof(Order))]
internal sealed partial class ShopJson : JsonSerializerContext;

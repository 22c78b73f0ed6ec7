using System.Text.Json.Nodes;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests.Histories;

internal interface IDepot
{
    IEnumerable<string> Find(object? value);
}

/// <summary>The state of an <see cref="Application"/>. The same classes are in several tables and in a cell.</summary>
internal sealed class Depot<TOrder, TPart>() : ContractState(Application.Of<TOrder>().Types), IDepot
    where TOrder : notnull, new()
    where TPart : notnull
{
    public Table<TOrder> Orders => Table<TOrder>("orders", OfOrders);

    public Table<RentalId, TOrder> Archive => Table<RentalId, TOrder>("archive", OfOrders);

    public Cell<TOrder> Last => Cell("last", new TOrder(), OfOrders);

    public Table<TPart> Parts => Table<TPart>("parts", OfParts);

    public TableIndex<TOrder>? ByCode => Own.IsUnique ? Orders.UniqueIndex(Own.Fields[Design.Code].Name) : null;

    public TableIndex<TOrder>? ByValue => Own.Indexed is { } indexed ? Orders.Index(Own.PathsOf(indexed)[0]) : null;

    private static Design Own => Application.Of<TOrder>().Design;

    private static Func<JsonNode, JsonNode>[] OfOrders =>
        [.. Own.Upgrades.SelectMany(static each => each.Paths, Declare)];

    private static Func<JsonNode, JsonNode>[] OfParts =>
    [
        .. Own.Upgrades.SkipLast(Own.Fault == Fault.OneTableConverts ? 1 : 0)
            .Where(static each => each.Field.Owner == Owner.Part).Select(static each => Declare(each, each.Field.Name)),
    ];

    public IEnumerable<string> Find(object? value) => ByValue!.Find(value).Keys;

    private static Func<JsonNode, JsonNode> Declare(Upgrade upgrade, string path) => upgrade.Edit.Verb switch
    {
        Verb.Rename => RowUpgrade.Rename(path, upgrade.Edit.Name!),
        Verb.Remove => RowUpgrade.Remove(path, upgrade.Edit.Number + (upgrade.Field.Conversions * Field.Shift)),
        _ => RowUpgrade.Convert(path, static old => (long)old! + Field.Shift, static now => (long)now! - Field.Shift),
    };
}

/// <summary>Its answer has rows inside it.</summary>
internal sealed record ListOrders<TOrder, TPart> : ICommand<ContractState, List<TOrder>>
    where TOrder : notnull, new()
    where TPart : notnull
{
    public List<TOrder> Apply(ContractState state) => [.. ((Depot<TOrder, TPart>)state).Orders.Values];
}

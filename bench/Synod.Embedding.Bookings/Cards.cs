using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Bookings;

internal sealed record Card(string Owner, long Balance, DateTimeOffset Issued, string? Note = null) : OpenRecord;

/// <summary>Its indexed property can be changed in place.</summary>
internal sealed class Account
{
    public string Owner { get; set; } = "";

    public long Balance { get; set; }
}

internal class Cards() : ContractState(CardJson.Default)
{
    public Table<Card> All => Table<Card>("cards", Upgrades);

    public TableIndex<Card> ByOwner => All.Index(nameof(Card.Owner));

    public TableIndex<Card> ByIssue => All.Index(nameof(Card.Issued));

    public Table<Account> Accounts => Table<Account>("accounts");

    public TableIndex<Account> AccountsByOwner => Accounts.Index(nameof(Account.Owner));

    protected virtual Func<JsonNode, JsonNode>[] Upgrades => [];
}

internal sealed class ConvertedCards : Cards
{
    protected override Func<JsonNode, JsonNode>[] Upgrades => [RowUpgrade.TwoWay(ConversionCount.ToCents, ToEuros)];

    private static JsonNode ToEuros(JsonNode card)
    {
        card[nameof(Card.Balance)] = (long)card[nameof(Card.Balance)]! / 100;
        return card;
    }
}

internal static class ConversionCount
{
    [field: ThreadStatic]
    public static int OfThread { get; private set; }

    public static JsonNode ToCents(JsonNode card)
    {
        OfThread++;
        card[nameof(Card.Balance)] = (long)card[nameof(Card.Balance)]! * 100;
        return card;
    }
}

internal sealed record Issue(int First, int Count, bool WithAccounts) : ICommand<Cards, bool>
{
    public bool Apply(Cards state)
    {
        foreach (var key in Enumerable.Range(First, Count).Select(static number => $"{number:D6}"))
        {
            state.All[key] = new(key, 5, DateTimeOffset.UtcNow);
            if (WithAccounts)
            {
                state.Accounts[key] = new() { Owner = key };
            }
        }
        return true;
    }
}

internal sealed record Look(bool ByIndex, bool IsMutable, bool Writes) : ICommand<Cards, bool>
{
    public const int Rows = 4000;

    public bool Apply(Cards state)
    {
        foreach (var key in Enumerable.Range(0, Rows).Select(static number => $"{number:D6}"))
        {
            if (IsMutable)
            {
                var account = ByIndex ? state.AccountsByOwner.Find(key).Single().Value : state.Accounts[key];
                account.Balance += Writes ? 1 : 0;
                continue;
            }
            var card = ByIndex ? state.ByOwner.Find(key).Single().Value : state.All[key];
            if (Writes)
            {
                state.All[key] = card with { Balance = card.Balance + 1 };
            }
        }
        return true;
    }
}

[JsonSerializable(typeof(Card)), JsonSerializable(typeof(Account))]
[JsonSerializable(typeof(Issue)), JsonSerializable(typeof(Look))]
internal sealed partial class CardJson : JsonSerializerContext;

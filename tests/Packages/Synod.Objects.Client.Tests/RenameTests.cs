using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Objects.Client.Tests;

/// <summary>A later program calls the stored Balance otherwise.</summary>
[Trait("Category", "Slow")]
public sealed class RenameTests
{
    private const string Remedy = "[JsonPropertyName(\"Balance\")]";

    private readonly TestDatabase _database = new();

    [Fact]
    public async Task An_undeclared_rename_is_refused_in_every_kind_of_type()
    {
        await StoreAsync(new Card { Balance = 500 });

        await AssertRefusedAsync<Renamed>();
        await AssertRefusedAsync<RenamedRecord>();
        await AssertRefusedAsync<RenamedStruct?>();
        await AssertRefusedAsync<RenamedRequired>();
        await AssertRefusedAsync<RenamedOptional>();
        await AssertRefusedAsync<RenamedWithAlias>();
        await AssertRefusedAsync<RenamedExtensible>();
        Assert.Single(_database.Commits);
    }

    [Fact]
    public async Task An_undeclared_rename_is_refused_in_the_root_and_in_collections()
    {
        await _database.Open<Card>().WriteAsync(static card => Task.FromResult(card.Balance = 500));
        await AssertRemedyAsync(
            _database.Open<Renamed>().WriteAsync(static card => Task.FromResult(card.Amount += 10)));

        var other = new TestDatabase();
        await other.Open<Cards<Card, CardStruct>>().WriteAsync(static async cards =>
        {
            await cards.Objects.SetAsync(1, new Card { Balance = 500 });
            await cards.Values.SetAsync(1, new CardStruct(500));
        });
        var later = other.Open<Cards<Renamed, RenamedStruct>>();
        await AssertRemedyAsync(later.ReadAsync(static cards => cards.Objects.GetAsync(1)));
        await AssertRemedyAsync(later.ReadAsync(static cards => cards.Values.GetAsync(1)));
    }

    [Fact]
    public async Task A_property_that_moves_to_another_level_is_refused()
    {
        await StoreAsync(new Card { Balance = 500 });

        await AssertRemedyAsync(_database.Open<Flattened>().ReadAsync(static _ => Task.CompletedTask), "After a move");
    }

    [Fact]
    public async Task Each_remedy_works()
    {
        await StoreAsync(new Card { Balance = 500 });
        Assert.Equal(0, (await LoadAsync<Removed>()).Amount);

        await ChangeAsync<Declared>(static card => card.Amount += 10);
        Assert.Equal(510, (await LoadAsync<Card>()).Balance);

        await ChangeAsync<PassingOn>(static card => card.Amount += 10);
        Assert.Equal(520, (await LoadAsync<Renamed>()).Amount);
    }

    [Fact]
    public async Task An_omitted_default_beside_the_property_of_a_newer_program_is_no_rename()
    {
        await StoreAsync(new NewerOptional { Note = "kept" });

        await ChangeAsync<RenamedOptional>(static card => card.Amount += 10);

        var card = await LoadAsync<NewerOptional>();
        Assert.Equal((10, "kept"), (card.Amount, card.Note));
    }

    private static async Task AssertRemedyAsync(Task call, string remedy = Remedy) => Assert.Contains(
        remedy, (await Assert.ThrowsAsync<ObjectStoreException>(() => call)).Message, StringComparison.Ordinal);

    private Task<List<T>> StoreAsync<T>(T card) =>
        _database.Open<Holder<T>>().WriteAsync(root => Task.FromResult(root.Cards = [card]));

    private Task<T> LoadAsync<T>() =>
        _database.Open<Holder<T>>().ReadAsync(static root => Task.FromResult(root.Cards[0]));

    private Task<int> ChangeAsync<T>(Func<T, int> change) =>
        _database.Open<Holder<T>>().WriteAsync(root => Task.FromResult(change(root.Cards[0])));

    private async Task AssertRefusedAsync<T>()
    {
        await AssertRemedyAsync(LoadAsync<T>());
        await AssertRemedyAsync(StoreAsync(default(T)));
    }

    private sealed class Holder<T>
    {
        public List<T> Cards { get; set; } = [];
    }

    private sealed class Cards<TObject, TValue>
    {
        public PersistentMap<int, TObject> Objects { get; } = new();

        public PersistentMap<int, TValue> Values { get; } = new();
    }

    private sealed class Card
    {
        public int Balance { get; set; }
    }

    private record struct CardStruct(int Balance);

    private class Renamed
    {
        public int Amount { get; set; }
    }

    private sealed record RenamedRecord(string? Amount);

    private record struct RenamedStruct(int Amount);

    private sealed class RenamedRequired
    {
        public required int Amount { get; init; }
    }

    private class RenamedOptional
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Amount { get; set; }
    }

    private sealed class NewerOptional : RenamedOptional
    {
        public string? Note { get; set; }
    }

    private sealed class RenamedWithAlias : Renamed
    {
        public int Balance => Amount;
    }

    private sealed class RenamedExtensible : Renamed
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }

    private sealed class Empty;

    private sealed class Flattened
    {
        public List<Empty> Cards { get; set; } = [];

        public int Balance { get; set; }
    }

    private sealed class Declared
    {
        [JsonPropertyName("Balance")]
        public int Amount { get; set; }
    }

    private sealed class Removed : Renamed
    {
        [JsonIgnore]
        public int Balance { get; set; }
    }

    private sealed class PassingOn : Renamed
    {
#pragma warning disable CA1044 // Without a getter, the old name is read and not stored again.
        public int Balance { set => Amount = value; }
#pragma warning restore CA1044
    }
}

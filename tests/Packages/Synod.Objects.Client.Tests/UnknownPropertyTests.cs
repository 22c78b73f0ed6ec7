using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Objects.Client.Tests;

/// <summary>A program changes objects that have more properties than its classes.</summary>
public sealed class UnknownPropertyTests
{
    private readonly TestDatabase _database = new();

    [Fact]
    public async Task Properties_that_a_class_lacks_survive_its_changes()
    {
        await StoreAsync();
        await ChangeAsync<Older>(static older => older.Lines[1].Count = 5);
        await ChangeAsync<Older>(static older => older.Lines.RemoveAt(0));
        Assert.Equal("urgent: ida, bob, 5 from eva", await DescribeAsync());
    }

    [Fact]
    public async Task Unknown_references_keep_their_targets_while_known_ones_come_and_go()
    {
        await StoreAsync();
        await ChangeAsync<Older>(static older => older.Buyer = null);
        await ChangeAsync<Older>(static older => older.Buyer = new Person("tom"));
        Assert.Equal("urgent: tom, bob, 1 from ann, 2 from eva", await DescribeAsync());
    }

    [Fact]
    public async Task References_in_extension_data_keep_their_targets()
    {
        await StoreAsync();
        await ChangeAsync<Extensible>(static older => older.Buyer = null);
        await ChangeAsync<Extensible>(static older => older.Buyer = new Person("tom"));
        Assert.Equal("urgent: tom, bob, 1 from ann, 2 from eva", await DescribeAsync());
    }

    [Fact]
    public async Task A_class_with_empty_extension_data_can_have_references()
    {
        await ChangeAsync<Extensible>(static order => order.Buyer = new Person("tom"));
        await ChangeAsync<Extensible>(static order => order.Buyer = new Person("ann"));
        Assert.Equal(2, _database.Commits.Count);
    }

    [Fact]
    public async Task Reading_unknown_properties_is_no_change()
    {
        await StoreAsync();
        await ChangeAsync<Older>(static _ => { });
        await ChangeAsync<Order<LineStruct>>(static _ => { });
        Assert.Single(_database.Commits);
    }

    [Fact]
    public async Task A_change_that_cannot_keep_unknown_properties_is_refused()
    {
        await StoreAsync();
        await AssertRefusedAsync<Order<LineStruct>>(static older => older.Buyer = null);
        await AssertRefusedAsync<Order<LineRecord>>(static older => older.Lines[0] = older.Lines[0] with { Count = 7 });
        await AssertRefusedAsync<Older>(static older => older.Copy = new Older { Lines = older.Lines });
        Assert.Single(_database.Commits);
        await ChangeAsync<Order<LineRecord>>(static older => older.Buyer = new Person("tom"));
        Assert.Equal("urgent: tom, bob, 1 from ann, 2 from eva", await DescribeAsync());
    }

    [Fact]
    public async Task A_stored_record_with_unknown_properties_can_be_removed_but_not_replaced_by_a_copy()
    {
        await _database.Open<Stock<NewLine>>().WriteAsync(static stock => stock.Lines.SetAsync(1, new(1, null)));
        var older = _database.Open<Stock<LineRecord>>();
        await Assert.ThrowsAsync<ObjectStoreException>(() => older.WriteAsync(
            static async stock => await stock.Lines.SetAsync(1, (await stock.Lines.GetAsync(1))! with { Count = 2 })));
        await older.WriteAsync(
            static async stock => await stock.Lines.SetAsync(2, new((await stock.Lines.GetAsync(1))!.Count)));
        await older.WriteAsync(
            static async stock => await stock.Lines.RemoveAsync((await stock.Lines.GetAsync(1))!.Count));
        Assert.Equal(1, await older.ReadAsync(static stock => stock.Lines.CountAsync()));
    }

    [Fact]
    public async Task An_ignored_property_is_removed()
    {
        await StoreAsync();
        await ChangeAsync<Order<LineWithoutMaker>>(static later => later.Lines.RemoveAt(0));
        Assert.Equal("urgent: ida, bob, 2 from ", await DescribeAsync());
    }

    private static async Task<string?> NameOfAsync(Ref<Person>? person) =>
        person is null ? null : (await person.LoadAsync()).Name;

    private Task StoreAsync() => ChangeAsync<Newer>(static order =>
    {
        (order.Note, order.Buyer, order.Seller) = ("urgent", new Person("ida"), new Person("bob"));
        order.Lines = [new(1, new Person("ann")), new(2, new Person("eva"))];
    });

    private Task<string> DescribeAsync() => _database.Open<Newer>().ReadAsync(static async order =>
    {
        var text = $"{order.Note}: {await NameOfAsync(order.Buyer)}, {await NameOfAsync(order.Seller)}";
        foreach (var line in order.Lines)
        {
            text += $", {line.Count} from {await NameOfAsync(line.Maker)}";
        }
        return text;
    });

    private Task ChangeAsync<T>(Action<T> change)
        where T : class, new() => _database.Open<T>().WriteAsync(root =>
        {
            change(root);
            return Task.CompletedTask;
        });

    private async Task AssertRefusedAsync<T>(Action<T> change)
        where T : class, new() => Assert.Contains(
            "Maker", (await Assert.ThrowsAsync<ObjectStoreException>(() => ChangeAsync(change))).Message,
            StringComparison.Ordinal);

    private sealed record Person(string Name);

    private sealed record NewLine(int Count, Ref<Person>? Maker);

    private sealed record LineRecord(int Count);

    private record struct LineStruct(int Count);

    private record struct LineWithoutMaker(int Count)
    {
        [JsonIgnore]
        public int Maker { get; set; }
    }

    private sealed class Line
    {
        public int Count { get; set; }
    }

    private class Order<TLine>
    {
        public Ref<Person>? Buyer { get; set; }

        public List<TLine> Lines { get; set; } = [];
    }

    private sealed class Older : Order<Line>
    {
        public Ref<Older>? Copy { get; set; }

        /// <summary>Only the newer class stores it.</summary>
        public string Note => $"{Lines.Count} lines";
    }

    private sealed class Newer : Order<NewLine>
    {
        public Ref<Newer>? Copy { get; set; }

        public string? Note { get; set; }

        public Ref<Person>? Seller { get; set; }
    }

    private sealed class Stock<TLine>
    {
        public PersistentMap<int, TLine> Lines { get; } = new();
    }

    private sealed class Extensible
    {
        public Ref<Person>? Buyer { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }
}

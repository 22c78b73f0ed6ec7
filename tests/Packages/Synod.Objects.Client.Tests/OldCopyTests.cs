namespace Synod.Objects.Client.Tests;

/// <summary>A write cannot store a change of an object of an earlier transaction, so it is refused.</summary>
public sealed class OldCopyTests : IAsyncLifetime
{
    private readonly ObjectStore<Till> _store = ObjectStore.InMemory<Till>();
    private readonly Bill _created = new() { Total = 1 };

    public ValueTask InitializeAsync() => new(_store.WriteAsync(till => till.Bills.SetAsync(1, _created)));

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_change_of_an_object_that_was_read_earlier_is_refused_with_the_rest_of_its_write()
    {
        var bill = await _store.ReadAsync(LoadAsync);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _store.WriteAsync(till =>
        {
            bill.Total = 5;
            till.Sum = 5;
            return Task.CompletedTask;
        }));

        Assert.Contains("Load it in this one", error.Message, StringComparison.Ordinal);
        Assert.Equal(0, await _store.ReadAsync(static till => Task.FromResult(till.Sum)));
    }

    [Fact]
    public async Task Objects_in_fields_and_collections_count_too()
    {
        var till = await _store.ReadAsync(static async till =>
        {
            await LoadAsync(till);
            return till;
        });
        var bills = new Dictionary<int, (string, Bill)> { [1] = ("one", await _store.ReadAsync(LoadAsync)) };
        Func<Till, Task>[] writes =
        [
            _ => Task.FromResult(_created.Total++),
            _ => Task.FromResult(bills[1].Item2.Total++),
            _ => till.Bills.SetAsync(2, new Bill()),
        ];

        foreach (var write in writes)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => _store.WriteAsync(write));
        }
    }

    [Fact]
    public async Task A_write_can_read_a_copy_and_keep_it_equal_to_the_object_that_it_changes()
    {
        var shown = await _store.ReadAsync(LoadAsync);
        shown.Total = 7;

        await _store.WriteAsync(async till => (await LoadAsync(till)).Total = ++shown.Total);

        Assert.Equal(8, (await _store.ReadAsync(LoadAsync)).Total);
    }

    private static async Task<Bill> LoadAsync(Till till) => (await till.Bills.GetAsync(1))!;

    private sealed class Till
    {
        public int Sum { get; set; }

        public PersistentMap<int, Bill> Bills { get; } = new();
    }

    private sealed class Bill
    {
        public int Total { get; set; }
    }
}

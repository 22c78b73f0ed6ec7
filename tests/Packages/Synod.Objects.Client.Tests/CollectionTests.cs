using Synod.Objects.Client.Collections;

namespace Synod.Objects.Client.Tests;

[Trait("Category", "Slow")]
public sealed class CollectionTests
{
    private const int Many = 10_000;

    private readonly TestDatabase _database = new();

    private sealed class Library
    {
        public PersistentMap<int, string> Titles { get; } = new();

        public PersistentMap<int, Book> Books { get; } = new();
    }

    private sealed class Calendar
    {
        public PersistentMap<int, DateTimeOffset> Times { get; } = new();
    }

    private sealed class Book
    {
        public int Number { get; set; }
    }

    [Fact]
    public async Task Only_the_parts_of_a_large_map_that_are_used_are_loaded()
    {
        var store = _database.Open<Library>();
        await store.WriteAsync(async library =>
        {
            for (var i = 0; i < Many; i++)
            {
                await library.Books.SetAsync(i, new Book { Number = i });
            }
        });
        // The root object, three nodes, and the book.
        Assert.Equal(5, await _database.LoadsOfAsync(() => store.ReadAsync(async library =>
            Assert.Equal(4711, (await library.Books.GetAsync(4711))!.Number))));
        Assert.InRange(
            await _database.LoadsOfAsync(() => store.ReadAsync(async library => Assert.Equal(
                Enumerable.Range(500, 101),
                await library.Books.Range(500, 600).Select(entry => entry.Value.Number).ToListAsync()))),
            101, 120);
        Assert.InRange(await _database.LoadsOfAsync(() => store.ReadAsync(
            async library => Assert.Equal(9000, (await library.Books.From(9000).FirstAsync()).Key))), 5, 6);
        Assert.Equal(Many, await store.ReadAsync(library => library.Books.CountAsync()));
        await store.WriteAsync(library => library.Books.SetAsync(Many, new Book()));
        Assert.Equal(2, _database.Commits[^1].Writes.Count); // The leaf and the book.
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task Keys_can_be_added_in_any_direction(int step)
    {
        var store = _database.Open<Library>();
        await store.WriteAsync(async library =>
        {
            for (var i = 0; i < Many; i++)
            {
                await library.Titles.SetAsync(step * i, "title");
                Assert.True(await library.Titles.ContainsKeyAsync(step * Math.Max(0, i - Tree<int, string>.KeysMax)));
            }
        });
        Assert.Equal(
            Enumerable.Range(0, Many).Select(i => step * i).Order(),
            await store.ReadAsync(
                async library => await library.Titles.Select(static entry => entry.Key).ToListAsync()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_map_behaves_as_a_sorted_dictionary(int seed)
    {
        var store = _database.Open<Library>();
        var random = new Random(seed);
        var expected = new SortedDictionary<int, string>();
        for (var round = 0; round < 60; round++)
        {
            var isGrowing = round is < 20 or >= 50;
            await store.WriteAsync(async library =>
            {
                for (var i = 0; i < 100; i++)
                {
                    var key = random.Next(2000);
                    if (random.Next(10) < (isGrowing ? 8 : 1))
                    {
                        expected[key] = $"{key} of {round}";
                        await library.Titles.SetAsync(key, expected[key]);
                    }
                    else
                    {
                        key = expected.Keys.FirstOrDefault(each => each >= key, key);
                        Assert.Equal(expected.Remove(key), await library.Titles.RemoveAsync(key));
                    }
                }
            });
            var (from, to) = (random.Next(1000), random.Next(1000, 2000));
            await store.ReadAsync(async library =>
            {
                Assert.Equal(expected, await library.Titles.ToListAsync());
                Assert.Equal(
                    expected.Where(entry => entry.Key >= from && entry.Key <= to),
                    await library.Titles.Range(from, to).ToListAsync());
                Assert.Equal(expected.ContainsKey(from), await library.Titles.ContainsKeyAsync(from));
            });
        }
        await store.WriteAsync(async library =>
        {
            await foreach (var (key, _) in library.Titles)
            {
                Assert.True(await library.Titles.RemoveAsync(key));
            }
        });
        Assert.Equal(0, await store.ReadAsync(library => library.Titles.CountAsync()));
    }

    [Fact]
    public async Task Transactions_that_change_different_keys_do_not_run_again()
    {
        var store = _database.Open<Library>();
        await store.WriteAsync(library => library.Titles.SetAsync(1, "one"));
        await store.WriteAsync(library => library.Titles.SetAsync(2, "two"));
        var runs = 0;
        await store.WriteAsync(async library =>
        {
            runs++;
            await library.Titles.SetAsync(3, "three");
            await library.Titles.RemoveAsync(1);
            await store.WriteAsync(async other =>
            {
                await other.Titles.SetAsync(2, "deux");
                await other.Titles.SetAsync(4, "quatre");
            });
        });
        Assert.Equal(1, runs);
        await store.WriteAsync(async library =>
        {
            if (++runs == 2)
            {
                await store.WriteAsync(other => other.Titles.SetAsync(4, "vier"));
            }
            await library.Titles.SetAsync(4, await library.Titles.GetAsync(4) + "!");
        });
        Assert.Equal(3, runs);
        Assert.Equal(
            new Dictionary<int, string> { [2] = "deux", [3] = "three", [4] = "vier!" },
            await store.ReadAsync(async library => await library.Titles.ToDictionaryAsync()));
    }

    /// <summary>
    /// Each transaction changes a part of the keys. Some of them split or remove nodes, and others must notice it.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Merged_changes_are_the_same_as_changes_one_after_the_other(int seed)
    {
        var store = _database.Open<Library>(attemptsMax: 1000);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async worker =>
        {
            var random = new Random((seed * 100) + worker);
            var mine = new HashSet<int>();
            for (var round = 0; round < 60; round++)
            {
                var isGrowing = round < 30;
                var keys = Enumerable.Range(0, 20).Select(_ => (8 * random.Next(150)) + worker).ToList();
                await store.WriteAsync(async library =>
                {
                    foreach (var key in keys)
                    {
                        await (isGrowing ? library.Titles.SetAsync(key, $"{key}") : library.Titles.RemoveAsync(key));
                    }
                });
                mine.SymmetricExceptWith(isGrowing ? keys.Except(mine) : keys.Intersect(mine));
            }
            Assert.Equal(mine.Order(), await store.ReadAsync(async library => await library.Titles
                .Select(static entry => entry.Key).Where(key => key % 8 == worker).ToListAsync()));
        }));
    }

    [Fact]
    public async Task Keys_without_a_common_order_are_refused() => await Assert.ThrowsAsync<NotSupportedException>(
        () => new PersistentMap<(string, string), int>().SetAsync(("a", "b"), 1));

    [Fact]
    public async Task A_transaction_that_empties_a_map_runs_again_if_another_one_has_split_a_node()
    {
        var store = _database.Open<Library>();
        Task AddAsync(int from) => store.WriteAsync(async library =>
        {
            for (var key = from; key < from + 100; key++)
            {
                await library.Titles.SetAsync(key, "title");
            }
        });
        await AddAsync(0);
        var runs = 0;
        await store.WriteAsync(async library =>
        {
            for (var key = 0; key < 100; key++)
            {
                await library.Titles.RemoveAsync(key);
            }
            await (++runs == 1 ? AddAsync(100) : Task.CompletedTask);
        });
        Assert.Equal(100, await store.ReadAsync(library => library.Titles.CountAsync()));
    }

    /// <summary>Two times with different offsets are equal if they are the same moment.</summary>
    [Fact]
    public async Task A_merge_keeps_a_new_value_that_equals_the_old_one()
    {
        var store = _database.Open<Calendar>();
        var (time, offset) = (DateTimeOffset.UnixEpoch, TimeSpan.FromHours(2));
        await store.WriteAsync(calendar => calendar.Times.SetAsync(1, time));
        await store.WriteAsync(async calendar =>
        {
            await calendar.Times.SetAsync(1, time.ToOffset(offset));
            await store.WriteAsync(other => other.Times.SetAsync(2, time));
        });
        Assert.Equal(offset, (await store.ReadAsync(calendar => calendar.Times.GetAsync(1))).Offset);
    }
}

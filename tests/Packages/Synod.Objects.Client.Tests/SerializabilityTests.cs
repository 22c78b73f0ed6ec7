namespace Synod.Objects.Client.Tests;

/// <summary>Transactions overlap, and the result is that of one after the other.</summary>
[Trait("Category", "Slow")]
public sealed class SerializabilityTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    /// <summary>What a transaction reads, what another one changes meanwhile, and whether that affects it.</summary>
    private static readonly Dictionary<string, (Func<World, Task> Read, Func<World, Task> Change, bool Affects)> Pairs =
        new()
        {
            ["root"] = (static _ => Task.CompletedTask, static w => Task.FromResult(w.Limit++), true),
            ["object"] = (static w => w.Owner!.LoadAsync(), AgeAsync, true),
            ["unloaded"] = (static _ => Task.CompletedTask, AgeAsync, false),
            ["value"] = (static w => w.Map.GetAsync(10), static w => w.Map.SetAsync(10, 7), true),
            ["removed key"] = (static w => w.Map.GetAsync(10), static w => w.Map.RemoveAsync(10), true),
            ["absent key"] = (static w => w.Map.ContainsKeyAsync(11), static w => w.Map.SetAsync(11, 7), true),
            ["absent removal"] = (static w => w.Map.RemoveAsync(11), static w => w.Map.SetAsync(11, 7), true),
            ["same value"] = (static w => w.Map.SetAsync(10, 0), static w => w.Map.SetAsync(10, 7), true),
            ["other key"] = (static w => w.Map.GetAsync(10), static w => w.Map.SetAsync(11, 7), false),
            ["far split"] = (static w => w.Map.GetAsync(10), static w => FillAsync(w, 1000), false),
            ["count"] = (static w => w.Map.CountAsync(), static w => w.Map.SetAsync(5000, 7), true),
            ["empty range"] = (static w => ReadAsync(w.Map.Range(11, 11)), static w => w.Map.SetAsync(11, 7), true),
            ["beside range"] = (static w => ReadAsync(w.Map.Range(12, 20)), static w => w.Map.SetAsync(11, 7), false),
            ["set count"] = (static w => w.People.CountAsync(), static w => w.People.AddAsync(new()), true),
            ["index"] = (static w => OfAgeAsync(w, 5), static w => w.People.AddAsync(new() { Age = 5 }), true),
            ["beside index"] = (static w => OfAgeAsync(w, 5), static w => w.People.AddAsync(new() { Age = 6 }), false),
            ["into index"] = (static w => OfAgeAsync(w, 1), AgeAsync, true),
            ["additions"] = (static w => w.People.AddAsync(new()), static w => w.People.AddAsync(new()), false),
            ["membership"] = (
                static async w => w.People.Contains(await w.Owner!.LoadAsync()),
                static async w => await w.People.RemoveAsync(await w.Owner!.LoadAsync()), true),
        };

    public static TheoryData<string> Names => [.. Pairs.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public Task A_transaction_runs_again_exactly_if_what_it_has_read_changes(string name) =>
        AssertRunsAsync(new TestDatabase().Open<World>(), name);

    [Fact]
    public async Task A_server_gives_the_same_verdicts()
    {
        await using var store = ObjectStore.Connect<World>(server.Address, server.NewDatabase());
        foreach (var name in Pairs.Keys)
        {
            await AssertRunsAsync(store, name);
        }
    }

    /// <summary>
    /// Each transaction is interrupted by others, so the test knows the order of the commits. What its last run has
    /// seen must be what a dictionary shows at its commit. Maps grow and shrink, so leaves are split and removed.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_transactions_see_what_they_would_see_at_their_commit(int seed)
    {
        const int Keys = 400;
        var store = new TestDatabase().Open<World>();
        var random = new Random(seed);
        var model = new SortedDictionary<int, int>();
        var number = 0;
        for (var round = 0; round < 60; round++)
        {
            await RunAsync(depth: 2, isGrowing: round % 20 < 10);
        }
        Assert.Equal(model, await store.ReadAsync(static async world => await world.Map.ToListAsync()));

        async Task RunAsync(int depth, bool isGrowing)
        {
            var id = ++number;
            var steps = Enumerable.Range(0, random.Next(1, 4))
                .Select(_ => (Kind: random.Next(4), From: random.Next(Keys), Count: random.Next(2) * random.Next(80)))
                .Select(static step => (step.Kind, Keys: Enumerable.Range(step.From, step.Count + 1).ToList()))
                .ToList();
            var others = random.Next(depth + 1);
            var seen = await store.WriteAsync(async world =>
            {
                List<int> values = [];
                foreach (var (kind, keys) in steps)
                {
                    if (kind == 0)
                    {
                        values.AddRange(await world.Map.Range(keys[0], keys[^1]).Select(e => e.Value).ToListAsync());
                        continue;
                    }
                    foreach (var key in keys)
                    {
                        if (kind == 1)
                        {
                            values.Add(await world.Map.GetAsync(key));
                            continue;
                        }
                        await (isGrowing ? world.Map.SetAsync(key, id) : world.Map.RemoveAsync(key));
                    }
                }
                await world.Log.SetAsync(id, 0);
                for (; others > 0; others--)
                {
                    await RunAsync(depth - 1, random.Next(4) == 0 ? !isGrowing : isGrowing);
                }
                return values;
            });
            Assert.Equal(steps.SelectMany(step => Apply(step.Kind, step.Keys, isGrowing ? id : null)).ToList(), seen);
        }

        IEnumerable<int> Apply(int kind, List<int> keys, int? value)
        {
            if (kind <= 1)
            {
                return keys.Where(key => kind == 1 || model.ContainsKey(key))
                    .Select(key => model.GetValueOrDefault(key));
            }
            foreach (var key in keys)
            {
                model.Remove(key);
                if (value is { } written)
                {
                    model.Add(key, written);
                }
            }
            return [];
        }
    }

    [Fact]
    public async Task Only_a_local_read_can_miss_the_commit_of_another_store()
    {
        var storage = server.NewDatabase();
        var asked = new TaskCompletionSource();
        var lagging = new DelayingServer(server.Server) { Delay = Delay };
        await using var reader = ObjectStore.Open<World>([lagging], storage, null);
        await using var writer = ObjectStore.Connect<World>(server.Address, storage);
        await writer.WriteAsync(static world => Task.FromResult(world.Limit = 1));
        foreach (var isWrite in new[] { false, true })
        {
            var before = await reader.ReadAsync(LimitOf);
            asked = new TaskCompletionSource();
            await writer.WriteAsync(static world => Task.FromResult(world.Limit++));
            Assert.Equal(before, await reader.ReadLocalAsync(LimitOf));

            Assert.Equal(before + 1, await (isWrite ? reader.WriteAsync(LimitOf) : reader.ReadAsync(LimitOf)));
        }

        static Task<int> LimitOf(World world) => Task.FromResult(world.Limit);

        // The report of a commit arrives only when the store asks for the newest state.
        Task Delay(string text)
        {
            if (text.Contains("ping", StringComparison.Ordinal))
            {
                asked.TrySetResult();
            }
            return text.Contains("invalidateTransaction", StringComparison.Ordinal) ? asked.Task : Task.CompletedTask;
        }
    }

    [Fact]
    public async Task The_last_conflict_names_the_class_that_keeps_changing()
    {
        var store = new TestDatabase().Open<World>(attemptsMax: 1);
        await store.WriteAsync(static _ => Task.CompletedTask);

        var conflict = await Assert.ThrowsAsync<ConflictException>(() => store.WriteAsync(async world =>
        {
            await world.Log.SetAsync(1, 1);
            await store.WriteAsync(static other => Task.FromResult(other.Limit++));
        }));

        Assert.Contains("keep changing a World", conflict.Message, StringComparison.Ordinal);
    }

    private static async Task AssertRunsAsync(ObjectStore<World> store, string name)
    {
        var (read, change, affects) = Pairs[name];
        await store.WriteAsync(static async world =>
        {
            world.Map = new();
            world.Log = new();
            world.People = new();
            world.Owner = new Person();
            await world.People.AddAsync(world.Owner.Value);
            await FillAsync(world, 0);
        });
        var runs = 0;
        await store.WriteAsync(async world =>
        {
            await read(world);
            await world.Log.SetAsync(1, 1);
            if (++runs == 1)
            {
                await store.WriteAsync(change);
            }
        });
        Assert.Equal((name, affects ? 2 : 1), (name, runs));
    }

    private static async Task FillAsync(World world, int from)
    {
        for (var key = from; key < from + 300; key += 2)
        {
            await world.Map.SetAsync(key, 0);
        }
    }

    private static async Task AgeAsync(World world) => (await world.Owner!.LoadAsync()).Age++;

    private static async Task ReadAsync<T>(IAsyncEnumerable<T> items) => await items.CountAsync();

    private static Task OfAgeAsync(World world, int age) => ReadAsync(world.People.Where(person => person.Age == age));

    private sealed class World
    {
        public int Limit { get; set; }

        public Ref<Person>? Owner { get; set; }

        public PersistentMap<int, int> Map { get; set; } = new();

        public PersistentMap<int, int> Log { get; set; } = new();

        public PersistentSet<Person> People { get; set; } = new();
    }

    private sealed class Person
    {
        [Indexed]
        public int Age { get; set; }
    }
}

using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests;

public sealed partial class IndexLookupTests
{
    private readonly TestState<Yard> _yard = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void An_index_shows_each_change_of_the_running_command(int seed)
    {
        var random = new Random(seed);
        Run(state => Fill(state, 6));
        for (var command = 0; command < 60; command++)
        {
            Run(state =>
            {
                for (var step = 0; step < 25; step++)
                {
                    Change(state, $"{random.Next(8)}", random);
                    Check(state, random);
                }
            });
        }
    }

    /// <summary>Writing a row again allocates, so the memory shows a cost that grows with the earlier rows.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lookup_costs_the_same_after_many_others(bool writes)
    {
        Run(state => Fill(state, 800));

        Assert.InRange(BytesOf(800) / (double)BytesOf(200), 3, 5);

        long BytesOf(int lookups)
        {
            var bytes = 0L;
            Run(state =>
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                for (var number = 0; number < lookups; number++)
                {
                    Assert.Single(state.ByOwner.Find($"{number}"));
                    var (key, crate) = state.ByNumber.Find(number).Single();
                    if (writes)
                    {
                        state.Crates[key] = crate with { Weight = crate.Weight + 1 };
                    }
                }
                bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            });
            return bytes;
        }
    }

    [Fact]
    public void The_end_of_a_range_follows_its_direction_and_the_command()
    {
        Run(state =>
        {
            Fill(state, 5);
            state.Crates.Remove("4");
            Assert.Equal("3", state.Crates.Last().Key);
            Assert.Equal("2", state.ByNumber.Range(1, 3).Keys.Last());
            Assert.Equal(1, state.ByNumber.Range(1, 3).Descending().Values.Last().Number);
            Assert.Equal("2", state.Crates.Keys.Last(static key => key != "3"));
            Assert.Equal(["3", "2", "1", "0"], state.Crates.Keys.Reverse());
            Assert.Null(state.Crates.WithPrefix("x").Values.LastOrDefault());
            Assert.True(state.Crates.Values.TryGetNonEnumeratedCount(out var count) && count == 4);
            foreach (var key in state.Crates.Keys.Take(3))
            {
                state.Crates.Remove(key);
            }
        });

        Assert.Equal(["3"], _yard.State.Crates.Keys);
    }

    private static void Fill(Yard state, int count)
    {
        for (var number = 0; number < count; number++)
        {
            state.Crates[$"{number}"] = new(number, new()) { Owner = $"{number}" };
        }
    }

    private static void Change(Yard state, string key, Random random)
    {
        var value = random.Next(3);
        if (random.Next(6) == 0 || !state.Crates.TryGetValue(key, out var crate))
        {
            state.Crates[key] = new(value, new() { Row = random.Next(3) }) { Owner = $"{random.Next(3)}" };
        }
        else if (random.Next(6) == 0)
        {
            state.Crates.Remove(key);
        }
        else if (random.Next(2) == 0)
        {
            crate.Owner = $"{value}";
        }
        else
        {
            crate.Place.Row = value;
        }
    }

    /// <summary>It searches only one index, so that the others miss some changes.</summary>
    private static void Check(Yard state, Random random)
    {
        var value = random.Next(3);
        var (found, belongs) = random.Next(3) switch
        {
            0 => (state.ByOwner.Find($"{value}"), (Func<Crate, bool>)(crate => crate.Owner == $"{value}")),
            1 => (state.ByRow.Find(value), crate => crate.Place.Row == value),
            _ => (state.ByNumber.Find(value), crate => crate.Number == value),
        };
        var keys = found.Keys.ToList();
        Assert.Equal(state.Crates.Where(row => belongs(row.Value)).Select(static row => row.Key), keys);
    }

    private void Run(Action<Yard> action) => Step.Run(_yard, action);

    private sealed class Yard() : ContractState(YardJson.Default)
    {
        public Table<Crate> Crates => Table<Crate>("crates");

        public TableIndex<Crate> ByNumber => Crates.Index(nameof(Crate.Number));

        public TableIndex<Crate> ByOwner => Crates.Index(nameof(Crate.Owner));

        public TableIndex<Crate> ByRow => Crates.Index("Place.Row");
    }

    private sealed record Crate(int Number, Spot Place, int Weight = 0)
    {
        public string Owner { get; set; } = "";
    }

    private sealed class Spot
    {
        public int Row { get; set; }
    }

    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(Crate))]
    private sealed partial class YardJson : JsonSerializerContext;
}

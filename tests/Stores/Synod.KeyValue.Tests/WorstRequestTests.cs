using System.Globalization;
using System.Text;
using Synod.KeyValue.Apply;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Tests;

/// <summary>No request of etcd or ZeroMQ holds up the others. The tests count steps, and read no clock.</summary>
[Trait("Category", "Slow")]
public sealed class WorstRequestTests
{
    private const int Keys = 20_000;

    private static readonly Get s_firstByAge = new("k", "l") { Limit = 1, Target = SortTarget.CreateRevision };

    private readonly TestStore _store = new();

    public WorstRequestTests()
    {
        for (var i = 0; i < Keys; i++)
        {
            _store.RunUnwatched(new Put($"k{i:d5}", "v").ToCommand());
        }
    }

    [Fact]
    [Checklist("30")]
    public void Thousands_of_comparisons_of_all_keys_are_refused_before_their_proposal()
    {
        var all = new Is("k", ComparisonTarget.Version, ComparisonResult.Greater, End: "l");
        var heavy = Nested(new Txn([.. Enumerable.Repeat(all, 64)], [], []));
        Assert.Equal(StoreError.None, CommandValidation.Validate(heavy, CommandLimits.Default));
        Assert.False(StoreWork.IsAlwaysLight(heavy, _store.Store.Size.TotalUsedBytes));
        AssertBounded(() => Assert.False(_store.Store.IsLight(heavy)));
        AssertBounded(() => Assert.Equal(StoreError.TooMuchWork, ErrorOf(_store.Store.ReadTransaction(heavy))));
        Assert.True(_store.Store.IsLight(new Txn([all], [new Put("a")], []).ToCommand()));
    }

    [Fact]
    public void A_comparison_of_one_key_needs_no_check_in_any_store() => Assert.True(StoreWork.IsAlwaysLight(
        new Txn([new("k", ComparisonTarget.Value, ComparisonResult.Equal)], [new Put("k")], [s_firstByAge]).ToCommand(),
        1L << 40));

    [Fact]
    public void One_comparison_of_a_range_is_allowed_in_any_store_and_a_second_one_is_counted()
    {
        var all = new Is("k", ComparisonTarget.CreateRevision, ComparisonResult.Equal, End: "l");
        Assert.True(StoreWork.IsAlwaysLight(new Txn([all], [new Put("k")], []).ToCommand(), 1L << 40));
        Assert.False(StoreWork.IsAlwaysLight(new Txn([all, all], [new Put("k")], []).ToCommand(), 1L << 40));
    }

    [Fact]
    [Checklist("30")]
    public void A_range_in_slices_shows_its_revision_while_keys_change_and_are_compacted()
    {
        const int SliceSteps = 2_000;
        var (random, all) = (new Random(1), new Get("k", "l"));
        Get[] reads =
        [
            all, all with { Limit = 9_000 }, all with { Order = SortOrder.Descending, Limit = 9_000 },
            all with { Target = SortTarget.Value }, all with { Target = SortTarget.Version, Limit = 100 },
            all with { Target = SortTarget.ModRevision, Order = SortOrder.Descending, Limit = 5_000 },
        ];
        foreach (var read in reads)
        {
            var query = read.ToQuery();
            var (whole, sliced) = (new Revisions([]), new Revisions([]));
            var expected = _store.Store.Range(in query, ref whole);
            _store.Store.Range(in query, ref sliced, SliceSteps, out var rest);
            var hold = _store.Store.Holds.Take();
            for (var hasEnded = false; !hasEnded;)
            {
                _store.Run(new Put($"k{random.Next(Keys):d5}", $"{random.Next()}"));
                _store.Run(new Delete($"k{random.Next(Keys):d5}"));
                _store.Run(new CompactAt(_store.Store.CurrentRevision));
                _store.Store.Reclaim(int.MaxValue);
                var before = _store.Store.Steps;
                hasEnded = rest!.TryFinish(in query, ref sliced, SliceSteps);
                Assert.InRange(_store.Store.Steps - before, 0, SliceSteps + 200);
            }
            hold.Release();
            _store.Store.Holds.RevokeUnused();
            Assert.Equal(expected, rest!.Result);
            Assert.True(whole.All.SequenceEqual(sliced.All));
        }
    }

    [Fact]
    [Checklist("30")]
    public void A_range_pauses_also_between_deleted_keys()
    {
        _store.Run(new Delete("k", "l"));
        var query = new Get("k", "l").ToQuery();
        var sink = new Revisions([]);
        _store.Store.Range(in query, ref sink, stepsMax: 10, out var rest);
        Assert.True(rest!.TryFinish(in query, ref sink, long.MaxValue));
        Assert.Empty(sink.All);
    }

    /// <summary>Otherwise any number of them would gather results at the same time.</summary>
    [Fact]
    public void A_sort_waits_among_the_sorts_even_if_its_filter_has_passed_no_key_yet()
    {
        var query = new Get("k", "l") { Target = SortTarget.ModRevision }.ToQuery() with { MinModRevision = 100 };
        var sink = new Revisions([]);
        _store.Store.Range(in query, ref sink, stepsMax: 10, out var rest);
        Assert.True(rest!.IsSorting);
    }

    [Fact]
    public void The_keys_of_a_lease_are_in_order_whatever_their_common_prefix()
    {
        var random = new Random(1);
        _store.Run(new Grant(7, 100));
        var keys = Enumerable.Range(0, 999).Select(_ => "lease/" + random.GetString("\0ab", random.Next(14))).ToList();
        keys.ForEach(key => _store.RunUnwatched(new Put(key, "v", Lease: 7).ToCommand()));
        Assert.Equal(
            keys.Distinct().Order(StringComparer.Ordinal),
            _store.Store.KeysOfLease(7).Select(static key => Encoding.ASCII.GetString(key.Span)));
    }

    [Fact]
    [Checklist("30")]
    public void Thousands_of_comparisons_of_a_long_value_are_refused()
    {
        _store.Run(new Put("long", new string('v', 1 << 20)));
        var same = new Is("long", ComparisonTarget.Value, ComparisonResult.Greater);
        Assert.False(_store.Store.IsLight(Nested(new Txn([.. Enumerable.Repeat(same, 64)], [], []))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Checklist("30")]
    public void Thousands_of_ranges_end_at_the_limit_and_change_no_effect(bool readsOldVersion)
    {
        for (var i = 0; readsOldVersion && i < Keys; i++)
        {
            _store.RunUnwatched(new Put("k00000", "again").ToCommand());
        }
        var range = readsOldVersion ? new Get("k00000") { Revision = 2 } : s_firstByAge;
        var ranges = new Txn([.. Enumerable.Repeat(range, 64)]);
        AssertBounded(
            () => Assert.Equal(StoreError.TooMuchWork, ErrorOf(_store.Store.ReadTransaction(Nested(ranges)))));
        var write = new Txn([.. Enumerable.Repeat(ranges, 63), new Put("last")]);
        AssertBounded(() => Assert.Equal(StoreError.DoneWithoutAnswer, ErrorOf(_store.Run(write))));
        Assert.Equal("last", _store.Keys("last", ""));
    }

    [Fact]
    [Checklist("30")]
    public void A_sort_of_too_many_bytes_needs_a_limit_only_in_a_transaction()
    {
        for (var i = 0; i < 16; i++)
        {
            _store.Run(new Put($"k{i}", new string('v', 1 << 20)));
        }
        var byValue = new Get("k", "l") { Target = SortTarget.Value, KeysOnly = true };
        Assert.StartsWith("range [<k00000=", _store.Read(byValue), StringComparison.Ordinal);
        Assert.Equal(StoreError.TooMuchWork, ErrorOf(_store.Store.ReadTransaction(new Txn([byValue]).ToCommand())));
        Assert.IsType<TxnOutcome>(_store.Store.ReadTransaction(new Txn([byValue with { Limit = 2 }]).ToCommand()));
    }

    /// <summary>The cache of embedded nodes finds its oldest entries like this, and has up to 500,000.</summary>
    [Fact]
    public void A_sort_by_a_number_is_never_refused()
    {
        const int Entries = 320_000, Limit = 4096;
        for (var i = Entries - 1; i >= 0; i--)
        {
            _store.RunUnwatched(new Put($"c{i:d6}").ToCommand());
        }
        var oldest = new Get("c", "d") { Target = SortTarget.ModRevision, Limit = Limit, KeysOnly = true };
        Assert.Equal(Enumerable.Range(1, Limit).Select(static i => Entries - i), NumbersOf(oldest));
        var newest = oldest with { Target = SortTarget.CreateRevision, Order = SortOrder.Descending };
        Assert.Equal(Enumerable.Range(0, Limit), NumbersOf(newest));
        Assert.Equal(Enumerable.Range(0, Limit), NumbersOf(newest with { Target = SortTarget.Version }));

        IEnumerable<int> NumbersOf(Get get) => _store.Read(get).Split("<c").Skip(1)
            .Select(static line => int.Parse(line.AsSpan(0, 6), CultureInfo.InvariantCulture));
    }

    [Fact]
    [Checklist("30")]
    public void A_page_of_an_old_revision_does_not_visit_the_later_keys()
    {
        var (before, sink) = (_store.Store.Steps, new Revisions([]));
        var query = new Get("k", "l") { Limit = 10, Revision = Keys }.ToQuery() with { NeedsNoCount = true };
        Assert.True(_store.Store.Range(in query, ref sink).More);
        Assert.InRange(_store.Store.Steps - before, 10, 100);
    }

    private static byte[] Nested(Txn inner) => new Txn([.. Enumerable.Repeat(inner, 64)]).ToCommand();

    private static StoreError ErrorOf(StoreOutcome outcome) => Assert.IsType<ErrorOutcome>(outcome).Error;

    private void AssertBounded(Action request)
    {
        var before = _store.Store.Steps;
        request();
        Assert.InRange(_store.Store.Steps - before, Keys, StoreWork.StepsMax + (3 * Keys));
    }

    private readonly record struct Revisions(List<long> All) : IKeyValueSink
    {
        public void Take(in KeyValueView keyValue) => All.Add(keyValue.ModRevision);
    }
}

using Synod.Contracts.Typed;
using static Synod.Embedding.Tests.Versions.BillingTests;

namespace Synod.Embedding.Tests.Versions;

/// <summary>A version that calculates a property meets rows that do not say whether it was stored.</summary>
public sealed class ShadowedValueTests
{
    private const string Stored = """{"Net":100,"Gross":107}""";

    private readonly SharedRows _rows = new();

    [Theory]
    [InlineData(Stored, 107, true)]
    [InlineData(Stored, 107, false)]
    [InlineData("""{"Net":100}""", 0, true)]
    public void An_edit_that_ships_with_the_update_of_Synod_loses_no_amount(string row, int gross, bool hasShape)
    {
        if (hasShape)
        {
            _rows.PutReleasedShapeOf<Books<Bill>>();
        }
        _rows.Put("a", row);

        _rows.Run<Books<Calculating>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });
        _rows.Run<Books<Calculating>>(static s => s.Bills["a"] = new(102));
        _rows.Run<Books<Calculating>>(static s => s.Bills.Remove("a", out var bill) && s.Bills.TryAdd("b", bill));
        _rows.Run<Books<Calculating>>(static s => (s.Bills["c"] = s.Bills["b"], s.Bills["d"] = new(200)));
        _rows.Run<Books<Calculating>>(static s => s.Bills["d"] = new(300));

        Assert.Equal([new(102, gross), new(102, gross), new(300, 357)], _rows.View<Books<Bill>>().Bills.Values);
    }

    [Fact]
    public void A_row_that_the_release_writes_during_the_deployment_keeps_its_amount()
    {
        _rows.Run<Books<Calculating>>(static s => s.Bills["b"] = new(1));
        _rows.PutReleasedShapeOf<Books<Bill>>();
        _rows.Put("a", Stored);

        _rows.Run<Books<Calculating>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });

        Assert.Equal(new(101, 107), _rows.View<Books<Bill>>().Bills["a"]);
    }

    [Fact]
    public void A_new_value_repairs_a_refused_row()
    {
        _rows.PutReleasedShapeOf<Books<Bill>>();
        _rows.Run<Books<Bill>>(static s => s.Bills["a"] = new(100, 107));

        _rows.Run<Books<Calculating>>(static s => s.Bills["a"] = new(200));

        Assert.Equal(238, _rows.View<Books<Calculating>>().Bills["a"].Gross);
    }

    [Fact]
    public void An_upgrade_gives_up_the_amount()
    {
        _rows.Put("a", Stored);
        _rows.Run<RemovingBooks>(static s => s.Bills["a"] = new(200));
        Assert.Equal(238, (decimal)_rows.JsonOf("a")["Gross"]!);
    }

    [Fact]
    public void A_setter_that_discards_its_value_overwrites_no_amount()
    {
        _rows.Put("a", Stored);

        _rows.Run<Books<Discarding>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 101 });
        _rows.Run<Books<Discarding>>(static s => s.Bills["a"] = s.Bills["a"] with { Net = 102 });

        Assert.Equal(new(102, 107), _rows.View<Books<Bill>>().Bills["a"]);
    }

    [Fact]
    public void An_index_gets_no_shadowed_value()
    {
        _rows.Put("a", Stored);
        Assert.Throws<StateFormatException>(_rows.Start<IndexedBooks>);
        Assert.Throws<StateFormatException>(() => _rows.Run<IndexedBooks>(static s => s.Bills["a"] = new(200)));
    }

    [Fact]
    public void A_row_that_becomes_like_another_does_not_get_its_amount()
    {
        _rows.Put("a", Stored);
        _rows.Put("b", """{"Net":101,"Gross":108}""");

        _rows.Run<Books<Calculating>>(static s => (s.Bills["a"] = new(101), s.Bills["b"] = new(102)));

        var bills = _rows.View<Books<Bill>>().Bills;
        Assert.Contains("[107]", Assert.Throws<StateFormatException>(() => bills["a"]).Message);
        Assert.Equal(new(102, 108), bills["b"]);
    }

    [Fact]
    public void Two_first_writers_do_not_date_their_shape_after_a_row()
    {
        _rows.Run<Books<Calculating>>(static s => s.Bills["old"] = new(1));
        var late = _rows.Prepare<Books<Bill>>(static s => s.Bills["b"] = new(1, 1));
        _rows.Run<Books<Bill>>(static s => s.Bills["a"] = new(100, 107));

        _rows.Apply(late);

        Assert.Throws<StateFormatException>(() => _rows.View<Books<Calculating>>().Bills["a"]);
    }

    private sealed class IndexedBooks : Books<Discarding>
    {
        public TableIndex<Discarding> ByGross => Bills.Index(nameof(Discarding.Gross));
    }
}

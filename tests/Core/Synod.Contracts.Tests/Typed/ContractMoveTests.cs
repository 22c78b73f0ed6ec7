using System.Text.Json.Nodes;
using Synod.Contracts.Tests.Typed.Histories;
using Synod.Contracts.Typed;
using static Synod.Contracts.Tests.Typed.Ledgers;

namespace Synod.Contracts.Tests.Typed;

public sealed class ContractMoveTests
{
    private readonly Replica _replica = new(members: 2);

    [Fact]
    public void A_wider_integer_waits_until_all_members_have_the_contract()
    {
        Begin(new Entry<int>(1));

        Assert.Matches("Cents allows new values", _replica.Start(0, Version<Ledger<Entry<long>>>()));
    }

    [Fact]
    public void A_new_member_of_an_enum_waits_until_all_members_have_the_contract()
    {
        Begin(new Entry<Stage1>(Stage1.Out));

        Assert.Matches("Cents allows new values", _replica.Start(0, Version<Ledger<Entry<Stage2>>>()));
        _replica.Deploy(Version<Ledger<Entry<Stage1>>>(), 0, 1);
        _replica.Deploy(Version<Ledger<Entry<Stage2>>>(), 0);
    }

    [Fact]
    public void An_omitted_zero_gets_no_other_default()
    {
        Begin(new Omitting(1));

        Assert.Matches("rows omit Tax", _replica.Start(0, Version<Ledger<Taxed>>()));
        Assert.Equal(new Omitting(1), _replica.Load(_replica.Deploy(Version<Ledger<Omitting>>(), 0)));
    }

    [Fact]
    public void A_row_that_has_read_an_initializer_needs_a_declared_default()
    {
        Begin(new Entry<int>(1));
        _replica.Deploy(Version<OlderLedger<Tagged>>(), 0, 1);

        Assert.Matches("Tags is absent.*StoredDefault", _replica.Start(0, Version<Ledger<Tagged>>()));
    }

    [Fact]
    public void A_refusal_does_not_forget_the_initializers_of_the_only_member()
    {
        var alone = new Replica(members: 1);
        alone.Store(alone.Deploy(Version<OlderLedger<Entry<int>>>(), 0), new Entry<int>(1));
        alone.Deploy(Version<OlderLedger<Tagged>>(), 0);

        Assert.Matches("Tags is absent", alone.Start(0, Version<Ledger<Tagged>>()));
    }

    [Fact]
    public void An_initializer_from_between_two_moves_needs_a_declared_default_too()
    {
        Begin(new Entry<int>(1));
        _replica.Deploy(Version<Ledger<Entry<int>>>(), 0);
        _replica.Deploy(Version<OlderLedger<Tagged>>(), 0, 1);

        Assert.Matches("Tags is absent", _replica.Start(0, Version<Ledger<Tagged>>()));
    }

    [Fact]
    public void A_rename_between_two_moves_is_kept()
    {
        var rename = RowUpgrade.Rename("Cents", "Sum");
        Begin(new Entry<int>(4));
        _replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Convert("Cents", old => old, now => now)), 0);
        _replica.Deploy(Version<OlderLedger<Renamed>>(rename), 0, 1);

        Assert.Equal(new Renamed(4), _replica.Load(_replica.Deploy(Version<Ledger<Renamed>>(rename), 0)));
    }

    [Fact]
    public void A_value_in_a_row_from_before_all_shapes_is_removed_only_by_a_declaration()
    {
        var row = new Row("""{"Cents":4,"Half":2}"""u8.ToArray(), 0);
        _replica.Execute(new UntypedState(), new Upkeep.Step("", work => work.Put(new("entries", "a"), row)));

        Assert.Matches(@"Remove\(""Half""\)", _replica.Start(0, Version<Ledger<Entry<int>>>()));
        var moved = _replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Remove("Half")), 0, 1);
        Assert.Equal(new Entry<int>(4), _replica.Load(moved));
    }

    [Fact]
    public void A_cell_is_converted_during_the_move()
    {
        var older = _replica.Deploy(Version<OlderTotal>(), 0, 1);
        _replica.Store(older, 250);
        var euros = RowUpgrade.TwoWay(old => (decimal)old / 100, now => (int)((decimal)now * 100));
        var moved = _replica.Deploy(Version<Total>(euros), 0);

        _replica.Store(moved, (decimal)_replica.Load(moved)! + 1);

        Assert.Equal(350, _replica.Load(older));
    }

    [Fact]
    public void A_closed_value_is_converted_during_the_move()
    {
        var older = Begin(new Entry<Money>(new(5, "EUR")));
        var scale = RowUpgrade.Convert("Cents", old => old, Unscale);
        var moved = _replica.Deploy(Version<Ledger<Entry<Money2>>>(scale), 0);
        Assert.Equal(new Entry<Money2>(new(5, "EUR")), _replica.Load(moved));

        _replica.Store(moved, new Entry<Money2>(new(6, "EUR")));

        Assert.Equal(new Entry<Money>(new(6, "EUR")), _replica.Load(older));

        static JsonNode Unscale(JsonNode? money)
        {
            money!.AsObject().Remove("Scale");
            return money;
        }
    }

    private TypedStateMachine Begin<T>(T row)
        where T : notnull
    {
        var older = _replica.Deploy(Version<OlderLedger<T>>(), 0, 1);
        _replica.Store(older, row);
        return older;
    }
}

using System.Text;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;
using Synod.TypedState.Versions;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

/// <summary>In each recorded history, a version without the contract has stored the row "a".</summary>
public sealed class ContractMoveTests
{
    private static readonly RowKey s_rental = new("rentals", "a");

    [Fact]
    public void No_version_runs_beside_one_without_the_contract()
    {
        var replica = Replica.Recorded("cents", members: 2);
        var moved = Version<Ledger<Entry<long>>>();

        Assert.Matches("Stop all members.*0.5.0 first", replica.Start(0, moved));
        Assert.Equal(0, replica.Rows.Of(RowKey.Catalogs).Count);
        Assert.Equal(new Entry<long>(1), replica.Load(replica.Deploy(moved, 1, 0)));
    }

    [Fact]
    public void An_enum_can_grow_but_keeps_its_numbers()
    {
        var replica = Replica.Recorded("stage", members: 2);

        Assert.Matches("Cents was enum", replica.RestartAll(Version<Ledger<Entry<int>>>()));
        Assert.Equal(new Entry<Stage2>(Stage2.Out), replica.Load(replica.Move(Version<Ledger<Entry<Stage2>>>())));
    }

    [Fact]
    public void An_omitted_zero_gets_no_other_default()
    {
        var replica = Replica.Recorded("omitted-tax", members: 2);

        Assert.Matches("rows omit Tax", replica.RestartAll(Version<Ledger<Taxed>>()));
        Assert.Equal(new Omitting(1), replica.Load(replica.Move(Version<Ledger<Omitting>>())));
    }

    /// <summary>The last version of each history has read the absent tags from their initializer.</summary>
    [Theory]
    [InlineData("initializer", 2)]
    [InlineData("initializer-alone", 1)]
    [InlineData("initializer-after-rollback", 2)]
    public void A_row_that_has_read_an_initializer_needs_a_declared_default(string history, int members) =>
        Assert.Matches(
            "Tags is absent.*StoredDefault", Replica.Recorded(history, members).RestartAll(Version<Ledger<Tagged>>()));

    [Fact]
    public void A_rename_between_two_moves_is_kept()
    {
        var replica = Replica.Recorded("rename-after-rollback", members: 2);
        var moved = replica.Move(Version<Ledger<Renamed>>(RowUpgrade.Rename("Cents", "Sum")));

        Assert.Equal(new Renamed(4), replica.Load(moved));
    }

    [Fact]
    public void A_value_in_a_row_from_before_all_shapes_is_removed_only_by_a_declaration()
    {
        var replica = new Replica(members: 2);
        var row = new Row("""{"Cents":4,"Half":["$uncertain",[2]]}"""u8.ToArray(), 0);
        replica.Execute(new UntypedState(), new Upkeep.Step("", work => work.Put(new("entries", "a"), row)));

        Assert.Matches(@"Remove\(""Half""\)", replica.Start(0, Version<Ledger<Entry<int>>>()));
        var moved = replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Remove("Half")), 0, 1);
        Assert.Equal(new Entry<int>(4), replica.Load(moved));
    }

    [Fact]
    public void A_cell_is_converted_during_the_move()
    {
        var replica = Replica.Recorded("cell", members: 2);
        var euros = RowUpgrade.TwoWay(old => (decimal)old / 100, now => (int)((decimal)now * 100));

        Assert.Equal(2.5m, replica.Load(replica.Move(Version<Total>(euros))));
    }

    [Fact]
    public void A_closed_value_is_converted_during_the_move()
    {
        var replica = Replica.Recorded("money", members: 2);
        var moved = replica.Move(Version<Ledger<Entry<Money2>>>(RowUpgrade.Convert("Cents", old => old, Unscale)));

        Assert.Equal(new Entry<Money2>(new(5, "EUR")), replica.Load(moved));

        static JsonNode Unscale(JsonNode? money)
        {
            money!.AsObject().Remove("Scale");
            return money;
        }
    }

    [Fact]
    public void The_results_of_calculations_are_left_behind()
    {
        var replica = Replica.Recorded("rental", members: 1);
        Assert.Matches("IsZero.*Half", Encoding.UTF8.GetString(replica.Rows.Find(s_rental)!.Json));

        var moved = TestState<Shop<Rental2>>.InPlaceOfMember(replica.State);
        Step.Run(moved, static s => s.Rentals["a"] = s.Rentals["a"] with { Cents = s.Rentals["a"].Cents + 2 });

        Assert.DoesNotMatch("IsZero|Half", Encoding.UTF8.GetString(replica.Rows.Find(s_rental)!.Json));
        Assert.Equal(10, moved.State.Rentals["a"].Cents);
        Assert.Equal([new Card2(new(5, "EUR"), "1")], moved.State.Rentals["a"].Payments);
    }

    [Fact]
    public void A_unit_test_tries_the_move_on_a_shape_and_on_the_rows_of_several_members()
    {
        var replica = Replica.Recorded("rental-with-null", members: 2);
        var released = StateShape.Parse(new StateShape(InstanceShape.Of("0", replica.Rows)!.Tables).ToString());

        Assert.Empty(StateShape.Of<Shop<Rental2>>().ConflictsWith(released));
        Assert.Contains("Fax is recorded", string.Concat(StateShape.Of<Shop<Rental3>>().ConflictsWith(released)));
        var refusal = Assert.Throws<StateFormatException>(
            () => TestState<Shop<Rental1>>.InPlaceOfMember(replica.State));
        Assert.Matches("Fax cannot be null", refusal.Message);
    }

    [Fact]
    public void A_row_is_shown_for_its_repair_as_it_is_stored()
    {
        var replica = Replica.Recorded("rental-with-null", members: 2);
        var moved = new Shop<Rental1>();
        Assert.NotNull(replica.RestartAll(moved));
        var stored = replica.Rows.Find(s_rental)!;

        var shown = new RowExport(moved, replica.Rows).Of(s_rental, stored);

        Assert.Equal(Encoding.UTF8.GetString(stored.Json), Encoding.UTF8.GetString(shown.Json));
        Assert.Contains("$.Half", shown.Calculated!);
    }

    [Fact]
    public void The_repair_of_a_row_from_before_all_shapes_turns_no_value_into_a_calculation()
    {
        var replica = new Replica(members: 1);
        var key = new RowKey("rentals", "old");
        replica.Execute(replica.State, new Upkeep.Step("", work => work.Put(key, new Row(JsonWith("null"), 0))));
        var later = Replica.Recorded("rental", members: 1).Rows.All().ToList();
        replica.Execute(replica.State, new Upkeep.Step("", work => later.ForEach(row => work.Put(row.Key, row.Row))));
        var moved = new Shop<Rental1>();
        Assert.Matches(@"Remove\(""Half""\)", replica.RestartAll(moved));

        var line = new ExportedRow(key, JsonWith("\"none\""));
        var repair = new Upkeep.Step("", work => RowRepair.Store(line, work.Find(key)!, work));
        Assert.Null(replica.Execute(moved, repair).Error);

        Assert.Matches(@"Remove\(""Half""\)", replica.RestartAll(moved));
        var exported = new StoredExport(replica.Rows).Of(key, replica.Rows.Find(key)!);
        Assert.Equal(107, (int?)JsonNode.Parse(exported.Json)!["Half"]);

        static byte[] JsonWith(string fax) => Encoding.UTF8.GetBytes(
            $$"""{"Address":{"City":"Ulm","Fax":{{fax}}},"Cents":2,"Stage":0,"Payments":[],"Half":107}""");
    }

    [Fact]
    public void A_row_is_repaired_only_while_all_members_are_refused()
    {
        var replica = Replica.Recorded("rental-with-null", members: 2);
        var moved = new Shop<Rental1>();
        replica.Start(0, moved);
        Assert.False(RowRepair.IsPossibleIn(replica.Rows));
        Assert.Matches("Fax cannot be null.*synod rows put", replica.RestartAll(moved));
        Assert.True(RowRepair.IsPossibleIn(replica.Rows));

        replica.Execute(moved, Repair("7"));
        Assert.Matches("Fax cannot be 7", replica.RestartAll(moved));
        var (late, _) = replica.Prepare(moved, Repair("8"));
        replica.Execute(moved, Repair("\"none\""));
        replica.Move(moved);

        Assert.False(replica.TryCommit(late));
        Assert.Equal(new("Ulm", "none"), ((Shop<Rental1>)moved.ViewOf(replica.Rows)).Rentals["a"].Address);
        Assert.NotNull(replica.RestartAll(new Shop<Rental3>()));
        Assert.False(RowRepair.IsPossibleIn(replica.Rows));

        static Upkeep.Step Repair(string fax) => new(nameof(Repair), work =>
        {
            var json = $$"""{"Address":{"City":"Ulm","Fax":{{fax}}},"Cents":2,"Stage":0,"Payments":[]}""";
            RowRepair.Store(new(s_rental, Encoding.UTF8.GetBytes(json)), work.Rows.Find(s_rental)!, work);
        });
    }
}

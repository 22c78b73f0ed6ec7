using System.Text;
using System.Text.RegularExpressions;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tests;

public sealed class ContractTests
{
    private static readonly Money Five = new(5, "EUR");

    private readonly TestState<Shop<Rental1>> _first = new();

    public ContractTests() =>
        Step.Run(_first, s => s.Rentals["a"] = new(new("Bern", "12"), 250) { Payments = [new Card1(Five, "4242")] });

    [Fact]
    public void A_calculation_is_never_run_or_stored()
    {
        var second = _first.StartBeside<Shop<Rental2>>();
        Step.Run(second, s => s.Rentals["a"] = s.Rentals["a"] with { Cents = 0 });

        Assert.Equal(0, second.State.Rentals["a"].Cents);
        Assert.DoesNotMatch("Half|Share|IsZero", Stored(second.Rows));
    }

    [Fact]
    public void With_copies_unknown_properties_and_new_does_not_in_one_run_of_the_command()
    {
        var second = _first.StartBeside<Shop<Rental2>>();
        Step.Run(second, s => s.Rentals["a"] = new(new("Bern", "12", Floor: 4), 250, Days: 8));
        var runs = 0;

        Step.Run(_first, s =>
        {
            runs++;
            var rental = s.Rentals["a"];
            s.Archive[new(1)] = rental with { Address = rental.Address with { City = "Chur" } };
            s.Rentals["b"] = new(rental.Address, 1);
            s.Rentals["a"] = new(new("Bern", "12"), 2);
        });

        Assert.Equal(1, runs);
        Assert.Equal((8, 4), NewerValuesOf(second.State.Archive[new(1)]));
        Assert.Equal((3, 4), NewerValuesOf(second.State.Rentals["b"]));
        Assert.Equal((8, 1), NewerValuesOf(second.State.Rentals["a"]));
        Assert.Equal(new Address1("Bern", "12"), _first.State.Rentals["b"].Address);

        static (int, int) NewerValuesOf(Rental2 rental) => (rental.Days, rental.Address.Floor);
    }

    [Fact]
    public void The_first_default_stays_also_in_an_index()
    {
        _first.StartBeside<Shop<Rental2>>();
        var third = _first.StartBeside<Shop3>();
        Step.Run(_first, s => s.Rentals["b"] = new(new("Bern", ""), 1));

        Assert.Equal(3, third.State.Rentals["a"].Days);
        Assert.Equal(new(2020, 1, 31), third.State.Rentals["b"].Reminded);
        Assert.Equal(["a", "b"], third.State.ByTown.Find(("Bern", 1)).Keys);
    }

    [Fact]
    [Claim("16")]
    public void A_value_that_a_member_cannot_read_waits_for_the_end_of_the_deployment()
    {
        var second = _first.StartBeside<Shop<Rental2>>();
        Action<Shop<Rental2>>[] changes =
        [
            s => s.Rentals["a"] = s.Rentals["a"] with { Stage = Stage2.Lost },
            s => s.Rentals["a"] = s.Rentals["a"] with { Cents = long.MaxValue },
            s => s.Rentals["a"].Payments.Add(new Cash2(Five)),
        ];

        Assert.All(changes, change => AssertRefused("cannot be stored yet", () => Step.Run(second, change)));
        second.StopOthers();
        Array.ForEach(changes, change => Step.Run(second, change));
        AssertRefused("rentals[a] cannot be read", () => second.StartBeside<Shop<Rental1>>());
    }

    [Fact]
    public void A_removal_ends_when_all_members_have_it()
    {
        var second = _first.StartBeside<Shop<Rental2>>();
        var third = second.StartBeside<Shop3>();
        Step.Run(third, s => s.Rentals["a"] = s.Rentals["a"] with { Euros = 3.5m });
        Step.Run(third, s => s.Rentals["b"] = new(new("Chur"), 1));

        Assert.Equal(new("Bern", "12"), _first.State.Rentals["a"].Address);
        Assert.Equal(350, _first.State.Rentals["a"].Cents);
        Assert.Equal("none", second.State.Rentals["b"].Address.Fax);
        AssertRefused("downgrade", () => Step.Run(third, s => s.Rentals["b"] = new(new("Chur"), 0.001m)));

        third.StopOthers();
        Step.Run(third, s => s.Rentals["a"] = s.Rentals["a"] with { Euros = 0.001m });
        Assert.DoesNotContain("Fax", Stored(third.Rows), StringComparison.Ordinal);
        AssertRefused("rollback is no longer possible", () => third.StartBeside<Shop<Rental2>>());
    }

    [Fact]
    public void A_kept_answer_has_the_rules_of_its_table()
    {
        _first.Execute(new Fetch<Rental1>("a"), "old");
        _first.StartBeside<Shop<Rental2>>();
        var third = _first.StartBeside<Shop3>();
        third.Execute(new Fetch<Rental3>("a"), "new");
        Step.Run(third, s => s.Rentals.Remove("a"));

        var answer = third.Execute(new Fetch<Rental3>("a"), "old");
        Assert.Equal((new Address3("Bern", 1), 2.5m, 3), (answer.Address, answer.Euros, answer.Days));
        Assert.Equal(new Address1("Bern", "12"), _first.Execute(new Fetch<Rental1>("a"), "new").Address);
    }

    [Fact]
    public void A_refused_version_records_nothing()
    {
        var before = _first.Rows.Of(RowKey.Layouts);

        AssertRefused("RowUpgrade.Remove(\"Address.Fax\")", () => _first.StartBeside<Shop<Rental3>>());

        Assert.Same(before, _first.Rows.Of(RowKey.Layouts));
        Assert.Equal(3, _first.StartBeside<Shop<Rental2>>().State.Rentals["a"].Days);
    }

    [Fact]
    public void The_shapes_find_what_the_cluster_would_refuse()
    {
        Assert.Empty(Conflicts<Shop<Rental1>, Shop<Rental2>>());
        Assert.Empty(Conflicts<Shop<Rental2>, Shop3>());
        Assert.Matches("Scale is new in a closed value", Conflicts<Shop<Money>, Shop<Money2>>());
        Assert.Matches("Zip is new and has no default", Conflicts<Shop<Address1>, Shop<AddressWithZip>>());
        Assert.Matches("Cents was Int64.*2=Lost.*subtype Payments", Conflicts<Shop<Rental2>, Shop<Rental1>>());
    }

    [Fact]
    public void Trees_dictionaries_and_attributes_of_the_serializer_survive()
    {
        var state = new TestState<Shop<Tree>>();
        Tree leaf = new("leaf", [], Five) { Size = 0, Stage = Stage1.Out, Places = { [Stage1.Out] = new("Bern", "") } };
        Step.Run(state, s => s.Rentals["a"] = new("root", [leaf]) { Size = 2 });

        Assert.Equivalent(leaf, state.State.Rentals["a"].Children[0], strict: true);
    }

    [Fact]
    public void A_type_that_is_no_plain_data_fails_at_the_start()
    {
        AssertRefused("Trimming.Name has an accessor with code", () => _ = new TestState<Shop<Trimming>>());
        AssertRefused("GetOnly.Trees has no setter", () => _ = new TestState<Shop<GetOnly>>());
        AssertRefused("Hiding.Secret would not be stored", () => _ = new TestState<Shop<Hiding>>());
        AssertRefused("A set would merge", () => _ = new TestState<Shop<Merging>>());
        AssertRefused("The default of Day", () => _ = new TestState<Shop<BadDefault>>());
        AssertRefused("[JsonSerializable(typeof(Version))]", () => _ = new TestState<Shop<Version>>());
    }

    [Fact]
    public void A_command_stores_no_value_that_its_type_forbids()
    {
        AssertRefused("Address cannot be null", () => Step.Run(_first, s => s.Rentals["b"] = new(null!, 1)));
        AssertRefused("cannot be 7", () => Step.Run(_first, s => s.Rentals["b"] = new(new("", ""), 1, (Stage1)7)));
    }

    [Fact]
    public void A_cell_stays_reset_although_the_command_reads_it_again()
    {
        Step.Run(_first, s => s.Count.Value = 4);
        Step.Run(_first, s =>
        {
            s.Count.Reset();
            Assert.Equal(0, s.Count.Value);
        });

        Assert.Equal(0, _first.Rows.Of(RowKey.Cells).Count);
    }

    private static string Stored(Rows rows) => Encoding.UTF8.GetString(rows.Find(new("rentals", "a"))!.Json);

    private static void AssertRefused(string reason, Action action) =>
        Assert.Matches(Regex.Escape(reason), Assert.Throws<StateFormatException>(action).Message);

    private static string Conflicts<TOld, TNew>()
        where TOld : ContractState, new()
        where TNew : ContractState, new() =>
        string.Join(' ', StateShape.Of<TNew>().ConflictsWith(StateShape.Parse(StateShape.Of<TOld>().ToString())));
}

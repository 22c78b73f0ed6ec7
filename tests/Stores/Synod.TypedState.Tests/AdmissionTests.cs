using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.TypedState.Tests.Histories;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

public sealed class AdmissionTests
{
    private static readonly Func<JsonNode, JsonNode> Doubling =
        RowUpgrade.Convert("Cents", static old => (int)old! * 2, static now => (int)now! / 2);

    private readonly Replica _replica = new(members: 2);
    private readonly ContractState _first = Version<Ledger<Entry<int>>>();

    [Fact]
    public void A_command_from_before_a_rollback_stores_no_new_kind_of_value()
    {
        _replica.Deploy(_first, 0, 1);
        var second = _replica.Deploy(Version<Ledger<Entry<long>>>(), 0, 1);
        var (command, _) = _replica.Prepare(second, Put(new Entry<long>(long.MaxValue)));

        _replica.Deploy(_first, 0);

        Assert.False(_replica.TryCommit(command));
    }

    [Fact]
    public void A_row_between_the_trial_and_the_admission_is_tried_too()
    {
        _replica.Deploy(_first, 0, 1);
        var second = _replica.Deploy(Version<UniqueLedger<Entry<long>>>(), 0, 1);
        var registration = _replica.RegistrationOf(0);
        var (rollback, _) = _replica.Prepare(_first, registration.Step);

        _replica.Store(second, new Entry<long>(long.MaxValue));

        Assert.False(_replica.TryCommit(rollback));
        _replica.Execute(_first, registration.Step);
        Assert.Matches("Cents cannot be 9223", registration.Refusal);
    }

    [Fact]
    public void A_refused_member_can_return_to_its_version()
    {
        _replica.Deploy(_first, 0, 1);
        var second = _replica.Deploy(Version<Ledger<Entry<long>>>(), 0);
        Assert.NotNull(_replica.Start(1, Version<Ledger<Blank>>()));

        Assert.NotNull(_replica.Execute(second, Put(new Entry<long>(long.MaxValue))).Error);
        _replica.Deploy(_first, 1);
    }

    [Fact]
    public void A_function_that_fails_for_a_later_row_stops_the_deployment_and_can_be_withdrawn()
    {
        _replica.Deploy(_first, 0, 1);
        var second = _replica.Deploy(Version<Ledger<Dated>>(RowUpgrade.TwoWay(row => row, row => row)), 0);
        _replica.Store(_first, new Entry<int>(1));

        Assert.Matches("Year is absent", _replica.Start(1, second));
        _replica.Deploy(second, 0);
        _replica.Deploy(_first, 0, 1);
    }

    [Fact]
    public void The_conversion_of_a_property_excuses_no_other_one_from_its_default()
    {
        _replica.Deploy(_first, 0, 1);

        Assert.Matches("Year is new and has no default", _replica.Start(0, Version<Ledger<Dated>>(Doubling)));
    }

    [Fact]
    public void Duplicates_refuse_a_unique_index_before_the_upgrades_are_agreed()
    {
        var alone = new Replica(members: 1);
        alone.Store(alone.Deploy(_first, 0), new Entry<int>(1));
        alone.Store(_first, new Entry<int>(1), "b");

        Assert.Matches("cannot have the same Cents", alone.Start(0, Version<UniqueLedger<Entry<int>>>(Doubling)));
        alone.Deploy(_first, 0);
    }

    [Fact]
    public void A_class_is_converted_in_all_its_tables()
    {
        _replica.Deploy(Version<ArchivedLedger>(), 0, 1);

        Assert.Matches("past: Cents has no conversion", _replica.Start(0, Version<ArchivedLedger>(Doubling)));
    }

    [Fact]
    public void A_rename_takes_no_name_that_the_same_deployment_has_freed()
    {
        _replica.Deploy(Version<Ledger<Taxed>>(), 0, 1);
        var second = Version<Ledger<Blank>>(
            RowUpgrade.Remove("Cents", 0), RowUpgrade.Rename("Tax", "Cents"), RowUpgrade.Remove("Cents"));

        Assert.Matches("The name is free only", _replica.Start(0, second));
    }

    [Fact]
    public void A_stand_in_breaks_no_unique_index_under_an_earlier_name()
    {
        _replica.Deploy(Version<UniqueLedger<Entry<int>>>(), 0, 1);
        var second = Version<Ledger<Blank>>(RowUpgrade.Rename("Cents", "Sum"), RowUpgrade.Remove("Sum", 0));

        Assert.Matches("would break a unique index", _replica.Start(0, second));
    }

    [Fact]
    public void The_property_of_a_skipped_version_gets_no_stand_in()
    {
        _replica.Deploy(_first, 0, 1);
        var third = _replica.Deploy(Version<Ledger<Entry<int>>>(RowUpgrade.Remove("Tax", 0)), 0);
        _replica.Store(third, new Entry<int>(1));

        Assert.Equal(new Taxed(1, 7), _replica.Load(_replica.Deploy(Version<Ledger<Taxed>>(), 0)));
    }

    [Fact]
    public void An_old_backup_opens_in_a_much_newer_version_when_all_members_have_started()
    {
        _replica.Store(_replica.Deploy(_first, 0, 1), new Entry<int>(4));
        var newest = Version<Ledger<Taxed>>(
            Doubling, RowUpgrade.Remove("Tax"), row => row, RowUpgrade.Rename("Fee", "Tax"));

        Assert.Matches("stop all members", _replica.Start(0, newest));
        Assert.Equal(new Taxed(8), _replica.Load(_replica.Deploy(newest, 1, 0)));
    }

    [Fact]
    [Claim("16")]
    public void A_wider_integer_in_quotes_waits_for_all_members()
    {
        var first = _replica.Deploy(Version<Ledger<Quoted<int>>>(), 0, 1);
        var second = _replica.Deploy(Version<Ledger<Quoted<long>>>(), 0);
        _replica.Store(second, new Quoted<long>(-5));

        Assert.NotNull(_replica.Execute(second, Put(new Quoted<long>(long.MinValue))).Error);
        Assert.Equal(new Quoted<int>(-5), _replica.Load(first));
    }

    [Fact]
    public void A_subtype_inside_itself_gains_a_property_at_each_depth()
    {
        var first = _replica.Deploy(Version<Ledger<Node1>>(), 0, 1);
        var second = _replica.Deploy(Version<Ledger<Node2>>(), 0);
        var inner = new TaxedBranch(new(1, 2), new TaxedBranch(new(3, 4), null));
        _replica.Store(second, inner);

        _replica.Store(first, new Branch(new(5), (Node1?)_replica.Load(first)));

        Assert.Equal(new TaxedBranch(new(5), inner), _replica.Load(second));
        Assert.Matches("first level", _replica.Start(0, Version<Ledger<Node1>>(RowUpgrade.Remove("Entry.Tax"))));
    }

    [Fact]
    public void A_converter_that_throws_refuses_the_version_and_names_the_row()
    {
        _replica.Store(_replica.Deploy(_first, 0, 1), new Entry<int>(-1));

        Assert.Matches(@"entries\[a\]", _replica.Start(0, Version<Ledger<Positive>>(Doubling)));
    }

    [Fact]
    public void A_state_without_tables_stops_the_start() =>
        Assert.Matches("no table", Assert.Throws<StateFormatException>(() => Version<NoLedger>()).Message);
}

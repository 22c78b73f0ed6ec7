using System.Text;
using Synod.Contracts.Typed;
using Synod.TypedState.Exports;
using Synod.TypedState.Replication;
using Synod.TypedState.Tests.Histories;

namespace Synod.TypedState.Tests;

public sealed class ExportTests
{
    private const string Sorted = """
        {"Address":{"City":"Ulm","Fax":"1"},"Cents":250,
        "Payments":[{"Number":"4","Sum":{"Amount":5,"Currency":"EUR"},"$type":"card"}],"Stage":"Out"}
        """;

    private static readonly RowKey s_key = new("rentals", "a");

    [Theory]
    [InlineData(false), InlineData(true)]
    public void An_export_after_a_rollback_carries_the_newer_properties_into_a_new_cluster(bool isOfBackup)
    {
        var old = RolledBack();
        var line = isOfBackup ? Stored(old.Rows) : old.Export().Single();
        Assert.Equal(["$.Address.Floor", "$.Days", "$.Reminded"], line.Unknown!);

        var fresh = new TestState<Shop<Rental1>>();
        Refused("no property $.Days", () => fresh.Import(line with { Unknown = null }));
        fresh.Import(line);
        var rental = fresh.StartBeside<Shop<Rental2>>().State.Rentals["a"];
        Assert.Equal((4, 8), (rental.Address.Floor, rental.Days));
    }

    [Fact]
    public void An_export_has_the_present_format_and_the_recorded_defaults()
    {
        var first = new TestState<Shop<Rental1>>();
        first.Import(Given(Sorted));
        var second = first.StartBeside<Shop<Rental2>>();
        second.StopOthers();
        var third = second.StartBeside<Shop3>();
        Assert.Equal(4u, third.Export().Single().Format);

        foreach (var line in third.Export().Append(Stored(third.Rows)))
        {
            var fresh = new TestState<Shop3>();
            fresh.Import(line);
            var rental = fresh.State.Rentals["a"];
            Assert.Equal((new Address3("Ulm", 1), 2.5m, 3), (rental.Address, rental.Euros, rental.Days));

            Step.Run(third, static shop => shop.Rentals["a"] = new(new("Bonn"), 1));
            third.Import(line);
            Assert.Equal(new("Ulm", "1"), second.State.Rentals["a"].Address);
        }
    }

    [Fact]
    public void Results_of_calculations_do_not_become_data()
    {
        var backup = Stored(Replica.Recorded("rental", members: 1).Rows);
        Assert.DoesNotContain("Half", TextOf(backup), StringComparison.Ordinal);
        var line = Changed(backup, "\"Cents\":8", "\"Cents\":8,\"Half\":4");
        var edited = Changed(line, "\"Cents\":8", "\"Cents\":300");

        var moved = new TestState<Shop<Rental1>>();
        Refused("another value for $.Half", () => moved.Import(edited with { Calculated = null }));
        moved.Import(line with { Calculated = null });
        moved.Import(edited);

        Assert.Equal(300, moved.State.Rentals["a"].Cents);
        Assert.DoesNotContain("Half", TextOf(moved.Export().Single()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"Cents\"", "\"Tip\":1,\"Cents\"", "no property $.Tip")]
    [InlineData("Fax", "Fxa", "$.Address.Fax is missing, and 'Fxa' is unknown")]
    [InlineData("\"Ulm\"", "null", "Address.City cannot be null")]
    [InlineData("\"Out\"", "\"Booked, Out\"", "1 for Out")]
    [InlineData("\"Out\"", "7", "Stage cannot be 7")]
    [InlineData("\"Cents\"", "\"Days\":\"x\",\"Cents\"", "Days cannot be")]
    public void A_mistake_in_a_hand_made_line_is_refused(string right, string wrong, string reason) =>
        Refused(reason, () => RolledBack().Import(Changed(Given(Sorted), right, wrong)));

    [Fact]
    public void A_misspelt_null_does_not_become_a_default()
    {
        var line = Given(Sorted) with { Format = 0 };
        var misspelt = Changed(line, "\"Stage\":\"Out\"", "\"Stge\":null");

        Refused("no property $.Stge", () => new TestState<Shop<Rental1>>().Import(misspelt));
    }

    [Fact]
    public void A_number_keeps_the_name_that_it_had_in_the_export()
    {
        var line = RolledBack().Export().Single();
        line.Enums!["$.Stage"]["0"] = "Void";
        Refused("has Void", () => new TestState<Shop3>().Import(line));
    }

    private static TestState<Shop<Rental1>> RolledBack()
    {
        var old = new TestState<Shop<Rental1>>();
        Step.Run(old.StartBeside<Shop<Rental2>>(), static shop => shop.Rentals["a"] = new(new("Ulm", "", 4), 0, 0, 8));
        old.StopOthers();
        return old;
    }

    private static ExportedRow Stored(Rows rows) => new StoredExport(rows).Of(s_key, rows.Find(s_key)!);

    private static ExportedRow Given(string json) => new(s_key, Encoding.UTF8.GetBytes(json));

    private static string TextOf(ExportedRow line) => Encoding.UTF8.GetString(line.Json);

    private static ExportedRow Changed(ExportedRow line, string from, string to) =>
        line with { Json = Given(TextOf(line).Replace(from, to, StringComparison.Ordinal)).Json };

    private static void Refused(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<StateFormatException>(action).Message, StringComparison.Ordinal);
}

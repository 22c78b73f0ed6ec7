using System.Text;
using System.Text.Json.Serialization;
using Synod.Contracts.Tests.Typed.Histories;
using Synod.Contracts.Typed;

namespace Synod.Contracts.Tests.Typed;

public sealed partial class OutdatedResultTests
{
    [Fact]
    public void No_export_has_a_balance_that_an_older_version_has_outdated()
    {
        var old = new TestState<Hotel<Stay>>();
        var next = old.StartBeside<Hotel<StayWithBalance>>();
        Step.Run(next, static hotel => hotel.Stays["a"] = new(100, 0));
        Step.Run(old, static hotel => hotel.Stays["a"] = hotel.Stays["a"] with { Paid = 100 });
        var key = new RowKey("stays", "a");
        ExportedRow[] lines =
            [next.Export().Single(), old.Export().Single(), new StoredExport(old.Rows).Of(key, old.Rows.Find(key)!)];

        const string Data = """{"Price":100,"Paid":100}""";
        Assert.Equal(
            ["""{"Price":100,"Paid":100,"Balance":0}""", Data, Data],
            lines.Select(static line => Encoding.UTF8.GetString(line.Json)));
        foreach (var line in lines)
        {
            var fresh = new TestState<Hotel<StayWithBalance>>();
            fresh.Import(line);
            Assert.Equal(new(100, 100), fresh.State.Stays["a"]);
        }
    }

    [Fact]
    public void A_version_that_would_store_an_outdated_result_is_stopped_until_an_upgrade_sets_it()
    {
        var replica = WithOutdatedBalance();
        var storing = new Hotel<Account>();

        Assert.Throws<StateFormatException>(() => replica.Load(storing));
        Assert.IsType<StateFormatException>(replica.Execute(storing, Ledgers.Put(new Account(1, 1), "b")).Error);
        var refusal = Assert.Throws<StateFormatException>(() => replica.Start(0, storing));

        Assert.Matches("stores Balance.*Set the values in a new upgrade", refusal.Message);
        Assert.Equal(new Account(100, 100, 0), replica.Load(replica.Deploy(new RecalculatingHotel(), 0)));
    }

    [Fact]
    public void An_upgrade_for_another_purpose_does_not_make_the_result_data() =>
        Assert.Throws<StateFormatException>(() => WithOutdatedBalance().Start(0, new UpgradedHotel()));

    [Fact]
    public void A_program_that_already_stores_the_property_goes_on()
    {
        var replica = WithOutdatedBalance();
        var storing = new Hotel<Account>();
        Put(replica, new(RowKey.Instances, "0"), ShapeJson.RowOf(new InstanceShape(storing.Schema.Tables, [], 0)));

        replica.Store(replica.Deploy(storing, 0), new Account(100, 40, 60));

        Assert.Equal(new Account(100, 40, 60), replica.Load(storing));
    }

    [Fact]
    public void A_result_that_each_writer_has_calculated_can_be_stored()
    {
        var replica = new Replica(members: 1);
        replica.Store(new Hotel<StayWithBalance>(), new StayWithBalance(100, 40));

        Assert.Equal(new Account(100, 40, 60), replica.Load(replica.Deploy(new Hotel<Account>(), 0)));
    }

    [Fact]
    public void An_export_without_roles_is_imported_once_it_names_its_calculations()
    {
        var line = new ExportedRow(new("stays", "a"), Outdated(), 0);
        var state = new TestState<Hotel<StayWithBalance>>();

        Assert.Matches("\"calculated\":", Assert.Throws<StateFormatException>(() => state.Import(line)).Message);
        state.Import(line with { Calculated = ["$.Balance"] });

        Assert.Equal(0, state.State.Stays["a"].Balance);
    }

    /// <summary>What the release 0.4.0 stores when a version without the balance takes the payment.</summary>
    private static byte[] Outdated() => """{"Price":100,"Paid":100,"Balance":100}"""u8.ToArray();

    private static Replica WithOutdatedBalance()
    {
        var replica = new Replica(members: 1);
        replica.Store(new Hotel<Stay>(), new Stay(100, 0));
        replica.Store(new Hotel<StayWithBalance>(), new StayWithBalance(100, 0));
        Put(replica, new("stays", "a"), new(Outdated(), 0));
        return replica;
    }

    private static void Put(Replica replica, RowKey key, Row row) =>
        Assert.True(replica.TryCommit(new(1, 0) { Writes = { (key, row) } }));

    private sealed class RecalculatingHotel() : TypedStateMachine(HotelJson.Default)
    {
        public Table<Account> Stays => Table<Account>("stays", static row =>
        {
            row["Balance"] = (int)row["Price"]! - (int)row["Paid"]!;
            return row;
        });
    }

    private sealed class UpgradedHotel() : TypedStateMachine(HotelJson.Default)
    {
        public Table<Account> Stays => Table<Account>("stays", static row => row);
    }

    private sealed record Account(int Price, int Paid, int Balance = 0);

    private sealed record Stay(int Price, int Paid);

    private sealed record StayWithBalance(int Price, int Paid)
    {
        public int Balance => Price - Paid;
    }

    private sealed class Hotel<T>() : TypedStateMachine(HotelJson.Default)
        where T : notnull
    {
        public Table<T> Stays => Table<T>("stays");
    }

    [JsonSerializable(typeof(Account))]
    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(Stay)), JsonSerializable(typeof(StayWithBalance))]
    private sealed partial class HotelJson : JsonSerializerContext;
}

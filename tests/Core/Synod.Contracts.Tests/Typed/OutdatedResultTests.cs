using System.Text;
using System.Text.Json.Serialization;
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

    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(Stay)), JsonSerializable(typeof(StayWithBalance))]
    private sealed partial class HotelJson : JsonSerializerContext;
}

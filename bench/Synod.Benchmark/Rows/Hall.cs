using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Benchmark.Rows;

internal sealed record Seat(string Customer, int Bookings) : OpenRecord;

/// <summary>The typed state of the embedded rows.</summary>
internal sealed class Hall() : ContractState(HallJson.Default)
{
    public const string Name = "hall";

    public Table<Seat> Seats => Table<Seat>("seats");

    public TableIndex<Seat> ByCustomer => Seats.Index(nameof(Seat.Customer));
}

/// <summary>Books the seats of a customer once more, and answers how often they have been booked.</summary>
internal sealed record Book(string Customer, int Seats) : ICommand<Hall, int>
{
    public int Apply(Hall state)
    {
        var bookings = 0;
        for (var number = 0; number < Seats; number++)
        {
            var key = $"{Customer}/{number}";
            bookings = 1 + (state.Seats.TryGetValue(key, out var seat) ? seat.Bookings : 0);
            state.Seats[key] = new Seat(Customer, bookings);
        }
        return bookings;
    }
}

[JsonSerializable(typeof(Seat))]
[JsonSerializable(typeof(Book))]
[JsonSerializable(typeof(long))]
internal sealed partial class HallJson : JsonSerializerContext;

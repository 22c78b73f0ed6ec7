using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Samples.Tickets.First;

// page: tables
// A seat is held until a time, or sold with a code. Its key is SHOW/SEAT.
internal sealed record Seat(string Customer, DateTimeOffset? HeldUntil = null, string? Code = null);

internal sealed class BoxOffice() : TypedStateMachine(TicketJson.Default)
{
    public Table<Seat> Seats => Table<Seat>("seats");
    public TableIndex<Seat> ByCustomer => Seats.Index(nameof(Seat.Customer));
    public TableIndex<Seat> ByCode => Seats.UniqueIndex(nameof(Seat.Code));
    public TableIndex<Seat> Holds => Seats.ExpiryIndex(nameof(Seat.HeldUntil));
}

internal sealed record Hold(string Key, string Customer) : ICommand<BoxOffice, bool>
{
    public bool Apply(BoxOffice state) => state.ByCustomer.Find(Customer).Count < 6
        && state.Seats.TryAdd(Key, new Seat(Customer, DateTimeOffset.UtcNow.AddMinutes(10)));
}
// end of page

internal sealed record Buy(string Key, string Customer) : ICommand<BoxOffice, Seat?>
{
    public Seat? Apply(BoxOffice state) =>
        state.Seats.TryGetValue(Key, out var seat) && seat is { Code: null } && seat.Customer == Customer
            ? state.Seats[Key] = seat with { HeldUntil = null, Code = Guid.NewGuid().ToString("N") }
            : null;
}

[JsonSerializable(typeof(Hold)), JsonSerializable(typeof(Buy)), JsonSerializable(typeof(Seat))]
[JsonSerializable(typeof(string[])), JsonSerializable(typeof(bool))]
internal sealed partial class TicketJson : JsonSerializerContext;

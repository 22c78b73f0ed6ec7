using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Samples.Tickets.First;

// page: tables
// A seat is held until a time, or sold with a code. Its key is SHOW/SEAT.
internal sealed record Seat(string Customer, DateTimeOffset? HeldUntil = null, string? Code = null) : OpenRecord;

internal sealed class BoxOffice() : ContractState(TicketJson.Default)
{
    public Table<Seat> Seats => Table<Seat>("seats");
    public TableIndex<Seat> ByCustomer => Seats.Index(nameof(Seat.Customer));
    public TableIndex<Seat> ByCode => Seats.UniqueIndex(nameof(Seat.Code));
    public TableIndex<Seat> Holds => Seats.ExpiryIndex(nameof(Seat.HeldUntil));
}

internal sealed record Hold(string Key, string Customer) : ICommand<BoxOffice, bool>
{
    public bool Apply(BoxOffice state)
    {
        if (state.ByCustomer.Find(Customer).Count >= 6)
        {
            return false;
        }
        var seat = new Seat(Customer, HeldUntil: DateTimeOffset.UtcNow.AddMinutes(10));
        return state.Seats.TryAdd(Key, seat);
    }
}
// end of page

internal sealed record Buy(string Key, string Customer) : ICommand<BoxOffice, Seat?>
{
    public Seat? Apply(BoxOffice state)
    {
        var seat = state.Seats.GetValueOrDefault(Key);
        if (seat is null || seat.Code is not null || seat.Customer != Customer)
        {
            return null;
        }
        var sold = seat with { HeldUntil = null, Code = Guid.NewGuid().ToString("N") };
        state.Seats[Key] = sold;
        return sold;
    }
}

[JsonSerializable(typeof(Hold))]
[JsonSerializable(typeof(Buy))]
[JsonSerializable(typeof(Seat))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(bool))]
internal sealed partial class TicketJson : JsonSerializerContext;

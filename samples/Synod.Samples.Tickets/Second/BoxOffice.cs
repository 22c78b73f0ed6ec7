using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Samples.Tickets.Second;

// Customer has become Email, and Price is new. The first version keeps a price when it sells a seat.
internal sealed record Seat(string Email, DateTimeOffset? HeldUntil = null, string? Code = null, decimal Price = 25)
    : OpenRecord;

internal readonly record struct VoucherId(long Number);

// Only its method changes the balance.
internal sealed record Voucher : OpenRecord
{
    public decimal Balance { get; private set; }

    public decimal Add(ushort amount)
    {
        Balance += amount;
        return Balance;
    }
}

internal sealed class BoxOffice() : ContractState(SecondJson.Default)
{
    // The rows have Customer until all instances run this version.
    public Table<Seat> Seats => Table<Seat>("seats", RowUpgrade.Rename("Customer", nameof(Seat.Email)));
    public TableIndex<Seat> ByEmail => Seats.Index(nameof(Seat.Email));
    public TableIndex<Seat> ByCode => Seats.UniqueIndex(nameof(Seat.Code));
    public TableIndex<Seat> ByPrice => Seats.Index(nameof(Seat.Price));
    public TableIndex<Seat> Holds => Seats.ExpiryIndex(nameof(Seat.HeldUntil));
    public Table<VoucherId, Voucher> Vouchers => Table<VoucherId, Voucher>("vouchers");
}

// The later seats of a show cost more. Commands for other shows do not conflict with that count.
internal sealed record Hold(string Show, string Number, string Email) : ICommand<BoxOffice, bool>
{
    public bool Apply(BoxOffice state)
    {
        if (state.ByEmail.Find(Email).Count >= 6)
        {
            return false;
        }
        var price = 25 + state.Seats.WithPrefix($"{Show}/").Count;
        var seat = new Seat(Email, HeldUntil: DateTimeOffset.UtcNow.AddMinutes(10), Price: price);
        return state.Seats.TryAdd($"{Show}/{Number}", seat);
    }
}

// It was Buy(Key, Customer). A repeated payment still gets its first answer, from either version.
internal sealed record Purchase(string Key, string Email) : ICommand<BoxOffice, Seat?>
{
    public Seat? Apply(BoxOffice state)
    {
        var seat = state.Seats.GetValueOrDefault(Key);
        if (seat is null || seat.Code is not null || seat.Email != Email)
        {
            return null;
        }
        var sold = seat with { HeldUntil = null, Code = Guid.NewGuid().ToString("N") };
        state.Seats[Key] = sold;
        return sold;
    }
}

internal sealed record TopUp(VoucherId Id, ushort Amount) : ICommand<BoxOffice, decimal>
{
    public decimal Apply(BoxOffice state)
    {
        state.Vouchers.TryAdd(Id, new Voucher());
        return state.Vouchers[Id].Add(Amount);
    }
}

[JsonSerializable(typeof(TopUp))]
[JsonSerializable(typeof(Voucher))]
[JsonSerializable(typeof(RangePage<Seat>))]
[JsonSerializable(typeof(Hold))]
[JsonSerializable(typeof(Purchase))]
[JsonSerializable(typeof(Seat))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(bool))]
internal sealed partial class SecondJson : JsonSerializerContext;

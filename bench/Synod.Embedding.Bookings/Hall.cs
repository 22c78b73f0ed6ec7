using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Bookings;

internal sealed record Seat(string Customer, int Bookings) : OpenRecord;

internal sealed class Hall() : ContractState(HallJson.Default)
{
    public Table<Seat> Seats => Of("seats");

    public Table<Seat> Few => Of("few");

    public Table<Seat> Many => Of("many");

    public TableIndex<Seat> ByCustomer => Seats.Index(nameof(Seat.Customer));

    public Table<Seat> Of(string name) => Table<Seat>(name);

    public bool TryAdd(string table, string seat, string customer) => Of(table).TryAdd(seat, new(customer, 0));

    public int Book(string seat, string customer) => (Seats[seat] = new(customer, Seats[seat].Bookings + 1)).Bookings;

    public List<(string Seat, int Bookings)> Find(string customer) =>
        [.. ByCustomer.Find(customer).Select(row => (row.Key, row.Value.Bookings))];
}

internal sealed record Book(string Seat, string Customer) : ICommand<Hall, int>
{
    public int Apply(Hall state) => state.Book(Seat, Customer);
}

internal sealed record Fill(string Table, int First, int Count) : ICommand<Hall, int>
{
    public int Apply(Hall state) => Enumerable.Range(First, Count)
        .Count(seat => state.TryAdd(Table, IBookings.SeatOf(seat), IBookings.CustomerOf(seat)));
}

[JsonSerializable(typeof(Seat))]
[JsonSerializable(typeof(Book)), JsonSerializable(typeof(Fill))]
internal sealed partial class HallJson : JsonSerializerContext;

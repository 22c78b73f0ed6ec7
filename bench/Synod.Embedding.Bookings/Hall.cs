using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Bookings;

/// <summary>Lets the same commands run on a state with the contract, and on one without it.</summary>
internal interface IHall
{
    bool TryAdd(string table, string seat, string customer);

    int Book(string seat, string customer);

    List<(string Seat, int Bookings)> Find(string customer);
}

internal sealed record Seat(string Customer, int Bookings) : OpenRecord;

internal sealed class Hall() : ContractState(HallJson.Default), IHall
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

internal sealed record OlderSeat(string Customer, int Bookings);

/// <summary>The same hall without the contract, as a baseline.</summary>
internal sealed class OlderHall() : TypedStateMachine(HallJson.Default), IHall
{
    public Table<OlderSeat> Seats => Table<OlderSeat>("seats");

    public TableIndex<OlderSeat> ByCustomer => Seats.Index(nameof(OlderSeat.Customer));

    public bool TryAdd(string table, string seat, string customer) =>
        Table<OlderSeat>(table).TryAdd(seat, new(customer, 0));

    public int Book(string seat, string customer) => (Seats[seat] = new(customer, Seats[seat].Bookings + 1)).Bookings;

    public List<(string Seat, int Bookings)> Find(string customer) =>
        [.. ByCustomer.Find(customer).Select(row => (row.Key, row.Value.Bookings))];
}

internal sealed record Book(string Seat, string Customer) : ICommand<TypedStateMachine, int>
{
    public int Apply(TypedStateMachine state) => ((IHall)state).Book(Seat, Customer);
}

internal sealed record Fill(string Table, int First, int Count) : ICommand<TypedStateMachine, int>
{
    public int Apply(TypedStateMachine state) => Enumerable.Range(First, Count)
        .Count(seat => ((IHall)state).TryAdd(Table, IBookings.SeatOf(seat), IBookings.CustomerOf(seat)));
}

[JsonSerializable(typeof(Seat)), JsonSerializable(typeof(OlderSeat))]
[JsonSerializable(typeof(Book)), JsonSerializable(typeof(Fill))]
internal sealed partial class HallJson : JsonSerializerContext;

using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>The typed state with indexes in the archives of a release. It had no contract there.</summary>
internal sealed class StoredSeats() : ContractState(StoredSeatsJson.Default)
{
    /// <summary>With a snapshot after 30 decrees, some rows are in a snapshot, and some only in the journal.</summary>
    private const int Count = 50;

    /// <summary>Each seat with a multiple of this number is removed again.</summary>
    private const int ReleasedEvery = 7;

    private static readonly DateTimeOffset s_future = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public Table<StoredSeat> Seats => Table<StoredSeat>("seats");

    public TableIndex<StoredSeat> ByCustomer => Seats.Index(nameof(StoredSeat.Customer));

    public TableIndex<StoredSeat> ByPrice => Seats.Index(nameof(StoredSeat.Kind), nameof(StoredSeat.Price));

    public TableIndex<StoredSeat> ByCode => Seats.UniqueIndex(nameof(StoredSeat.Code));

    public TableIndex<StoredSeat> Holds => Seats.ExpiryIndex(nameof(StoredSeat.HeldUntil));

    private static List<TakeStoredSeat> Kept =>
        [.. Enumerable.Range(1, Count).Where(static number => number % ReleasedEvery != 0).Select(Taking)];

    public static async Task WriteAsync(Replicated<StoredSeats> seats)
    {
        for (var number = 1; number <= Count; number++)
        {
            await seats.ExecuteAsync(Taking(number), requestId: $"request {number}");
            if (number % ReleasedEvery == 0)
            {
                Assert.True(await seats.ExecuteAsync(new ReleaseStoredSeat(Taking(number).Key)));
            }
        }
    }

    public static async Task AssertWholeAsync(Replicated<StoredSeats> seats)
    {
        Assert.Equal(
            Kept.Select(static taken => KeyValuePair.Create(taken.Key, taken.Seat)),
            await seats.ReadAsync(static state => state.Seats.WithPrefix("hamlet/").ToList()));
        Assert.Equal(Kept.Count, await seats.ReadAsync(static state => state.Seats.Count));
        foreach (var customer in Kept.GroupBy(static taken => taken.Seat.Customer))
        {
            await AssertKeysAsync(customer, state => state.ByCustomer.Find(customer.Key));
        }
        foreach (var kind in Kept.GroupBy(static taken => taken.Seat.Kind))
        {
            await AssertKeysAsync(
                kind.OrderBy(static taken => taken.Seat.Price), state => state.ByPrice.Find(kind.Key));
        }
        foreach (var code in Kept.GroupBy(static taken => taken.Seat.Code))
        {
            await AssertKeysAsync(code, state => state.ByCode.Find(code.Key));
        }
        await AssertKeysAsync(
            Kept.Where(static taken => taken.Seat.HeldUntil is not null).OrderBy(static taken => taken.Seat.HeldUntil),
            static state => state.Holds.Range(null, null));

        async Task AssertKeysAsync(IEnumerable<TakeStoredSeat> taken, Func<StoredSeats, RowRange<StoredSeat>> find) =>
            Assert.Equal(
                taken.Select(static each => each.Key), await seats.ReadAsync(state => find(state).Keys.ToList()));
    }

    /// <summary>A repeated request gets its first answer, a stored code stays unique, and a new row expires.</summary>
    public static async Task AssertContinuesAsync(Replicated<StoredSeats> seats)
    {
        Assert.Equal(4, await seats.ExecuteAsync(Taking(4), requestId: "request 4"));

        var duplicate = Taking(2) with { Key = "hamlet/duplicate" };
        await Assert.ThrowsAsync<UniqueIndexException>(async () => await seats.ExecuteAsync(duplicate));

        var expired = new StoredSeat("late", StoredSeatKind.Box, 1, Code: null, DateTimeOffset.UnixEpoch);
        Assert.Equal(Kept.Count + 1, await seats.ExecuteAsync(new TakeStoredSeat("hamlet/expired", expired)));
        await Waiting.UntilAsync(async () => await seats.ReadAsync(static state => state.Seats.Count) == Kept.Count);
        await AssertWholeAsync(seats);
    }

    /// <summary>Prices and times fall with the number, so that the order of an index is not that of the keys.</summary>
    private static TakeStoredSeat Taking(int number) => new($"hamlet/{number:D3}", new StoredSeat(
        Customer: $"Käufer {number % 4}",
        Kind: (StoredSeatKind)(number % 3),
        Price: 20.5m - number,
        Code: number % 2 == 0 ? $"code {number}" : null,
        HeldUntil: number % 2 == 0 ? null : s_future.AddMinutes(-number)));
}

internal enum StoredSeatKind
{
    Stalls,
    Balcony,
    Box,
}

internal sealed record StoredSeat(
    string Customer, StoredSeatKind Kind, decimal Price, string? Code, DateTimeOffset? HeldUntil) : OpenRecord;

/// <summary>Returns the number of seats. It reads them as a range, which only format 6 can store.</summary>
internal sealed record TakeStoredSeat(string Key, StoredSeat Seat) : ICommand<StoredSeats, int>
{
    public int Apply(StoredSeats state)
    {
        state.Seats[Key] = Seat;
        return state.Seats.WithPrefix("hamlet/").Count;
    }
}

internal sealed record ReleaseStoredSeat(string Key) : ICommand<StoredSeats, bool>
{
    public bool Apply(StoredSeats state) => state.Seats.Remove(Key);
}

[JsonSerializable(typeof(TakeStoredSeat))]
[JsonSerializable(typeof(ReleaseStoredSeat))]
internal sealed partial class StoredSeatsJson : JsonSerializerContext;

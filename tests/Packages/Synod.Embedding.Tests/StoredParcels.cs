using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests;

/// <summary>
/// The typed state with typed ids, and with calculated and omitted properties, in the archives of a release. It had
/// no contract there.
/// </summary>
internal sealed class StoredParcels() : ContractState(StoredParcelsJson.Default)
{
    /// <summary>With a snapshot after 30 decrees, some rows are in a snapshot, and some only in the journal.</summary>
    private const int Count = 40;

    public Table<StoredParcelId, StoredParcel> Parcels => Table<StoredParcelId, StoredParcel>("parcels");

    public TableIndex<StoredParcel> BySender => Parcels.Index(nameof(StoredParcel.Sender));

    private static IEnumerable<SendStoredParcel> Sent => Enumerable.Range(1, Count).Select(Sending);

    public static async Task WriteAsync(Replicated<StoredParcels> parcels)
    {
        foreach (var sent in Sent)
        {
            await parcels.ExecuteAsync(sent, requestId: $"request {sent.Id.Number}");
        }
    }

    public static async Task AssertWholeAsync(Replicated<StoredParcels> parcels)
    {
        Assert.Equal(
            Sent.Select(static sent => KeyValuePair.Create(sent.Id, sent.Parcel)),
            await parcels.ReadAsync(static state => state.Parcels.ToList()));
        foreach (var sender in Sent.GroupBy(static sent => sent.Parcel.Sender, static sent => sent.Id))
        {
            Assert.Equal(sender, await parcels.ReadAsync(
                state => state.BySender.Find(sender.Key).Keys.Select(state.Parcels.KeyOf).ToList()));
        }
    }

    /// <summary>An id finds its stored row, and a repeated request gets its first answer without an effect.</summary>
    public static async Task AssertContinuesAsync(Replicated<StoredParcels> parcels)
    {
        var first = Sending(4);
        var heavier = first.Parcel with { Grams = 9000 };
        await parcels.ExecuteAsync(first with { Parcel = heavier });

        Assert.Equal(first.Parcel, await parcels.ExecuteAsync(first, requestId: "request 4"));
        Assert.Equal(heavier, await parcels.ReadAsync(state => state.Parcels[first.Id]));
        Assert.Equal(Count, await parcels.ReadAsync(static state => state.Parcels.Count));
    }

    private static SendStoredParcel Sending(int number) => new(
        new StoredParcelId(number),
        new StoredParcel(new StoredSenderId(new Guid($"{number % 3:D32}")), 100 * number) { Insured = number % 2 });
}

internal readonly record struct StoredParcelId(long Number);

internal readonly record struct StoredSenderId(Guid Value);

internal sealed record StoredParcel(StoredSenderId Sender, int Grams) : OpenRecord
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault), StoredDefault(0)]
    public int Insured { get; init; }

    public decimal Postage => Grams * 0.01m;
}

internal sealed record SendStoredParcel(StoredParcelId Id, StoredParcel Parcel) : ICommand<StoredParcels, StoredParcel>
{
    public StoredParcel Apply(StoredParcels state)
    {
        state.Parcels[Id] = Parcel;
        return Parcel;
    }
}

[JsonSerializable(typeof(SendStoredParcel))]
internal sealed partial class StoredParcelsJson : JsonSerializerContext;

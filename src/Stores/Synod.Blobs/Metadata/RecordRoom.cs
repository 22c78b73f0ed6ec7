using Synod.Registers;

namespace Synod.Blobs.Metadata;

/// <summary>
/// The limit of the record of one key. Its register has a reserve above the limit, so that a delete marker always fits.
/// Otherwise a full key could not be deleted, and a lock file would stay held.
/// </summary>
internal static class RecordRoom
{
    /// <summary>Room for one marker, and for an announced upload of each member.</summary>
    private const int ReserveBytes = 8 << 10;

    public static int BytesMax { get; } = new RegisterOptions().PayloadBytesMax;

    /// <summary>The limits for the registers of the object store.</summary>
    public static RegisterOptions Limits { get; } = new() { PayloadBytesMax = BytesMax + ReserveBytes };

    public static BlobException TooLarge() =>
        new(BlobFailure.TooLarge, "This key has too many versions and parts. Delete versions, or abort uploads.");

    public static bool Fits(ObjectRecord record) => RecordCodec.Write(record).Length <= BytesMax;

    /// <summary>Whether a change needs no room. It cannot be repeated, so its growth is bounded.</summary>
    public static bool HidesObject(ObjectRecord before, ObjectRecord after) =>
        before.Versions is not [{ IsDeleteMarker: true }, ..] && after.Versions is [{ IsDeleteMarker: true }, ..];
}

namespace Synod.Storage.Values;

/// <summary>Where a value is on the disk.</summary>
/// <param name="File">The number of its <see cref="ValueFile"/>.</param>
/// <param name="Offset">The position of its first byte.</param>
/// <param name="Length">The number of its bytes.</param>
/// <param name="Checksum">The CRC-32C of its bytes.</param>
internal readonly record struct ValuePlace(uint File, int Offset, int Length, uint Checksum)
{
    /// <summary>No file has this number.</summary>
    public const uint NoFile = 0;

    /// <summary>Whether only the length and the checksum of the value are left.</summary>
    public bool IsLost => File == NoFile;
}

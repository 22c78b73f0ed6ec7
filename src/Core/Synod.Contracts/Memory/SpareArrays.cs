namespace Synod.Contracts.Memory;

/// <summary>
/// Keeps the last arrays that long values have left because their length changed. A transaction doubles the value of
/// a register, and then halves it. New arrays for both steps would cause a full collection every few transactions.
/// </summary>
internal sealed class SpareArrays
{
    /// <summary>Above this total, the oldest arrays become garbage.</summary>
    public const int BytesMax = 4 << 20;

    /// <summary>A new array has this part of the value's length as room to grow.</summary>
    private const int RoomDivisor = 64;

    private readonly List<byte[]> _arrays = [];
    private int _bytes;

    /// <summary>Whether an array holds this many bytes, and wastes little.</summary>
    public static bool Fits(byte[] array, int length) =>
        array.Length >= length && array.Length - length <= 2 * (length / RoomDivisor);

    /// <summary>Returns an array that fits. Its content is undefined.</summary>
    public byte[] Take(int length)
    {
        var place = _arrays.FindLastIndex(array => Fits(array, length));
        return place >= 0
            ? RemoveAt(place)
            : GC.AllocateUninitializedArray<byte>(length + (length / RoomDivisor), pinned: true);
    }

    /// <summary>The caller must not use the array again.</summary>
    public void Return(byte[] array)
    {
        _arrays.Add(array);
        _bytes += array.Length;
        while (_bytes > BytesMax)
        {
            RemoveAt(0);
        }
    }

    private byte[] RemoveAt(int place)
    {
        var array = _arrays[place];
        _arrays.RemoveAt(place);
        _bytes -= array.Length;
        return array;
    }
}

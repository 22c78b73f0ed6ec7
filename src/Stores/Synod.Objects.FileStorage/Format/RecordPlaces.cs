namespace Synod.Objects.FileStorage.Format;

/// <summary>
/// The place of each object's newest record. Objects have successive numbers, so this takes about eight bytes for each.
/// </summary>
internal sealed class RecordPlaces
{
    private const int PageBits = 8;

    private readonly Dictionary<ulong, long[]> _pages = [];

    /// <summary>The place of an object's newest record; 0 if there is none.</summary>
    public long this[ulong oid]
    {
        get => _pages.TryGetValue(oid >> PageBits, out var page) ? page[PlaceOf(oid)] : 0;
        set
        {
            if (!_pages.TryGetValue(oid >> PageBits, out var page))
            {
                _pages.Add(oid >> PageBits, page = new long[1 << PageBits]);
            }
            page[PlaceOf(oid)] = value;
        }
    }

    private static int PlaceOf(ulong oid) => (int)(oid & ((1 << PageBits) - 1));
}

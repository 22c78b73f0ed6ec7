namespace Synod.Objects.Packing;

/// <summary>A set of object numbers. They are mostly consecutive, so each needs about one bit.</summary>
internal sealed class OidSet
{
    private const int PageBits = 4096;

    private readonly Dictionary<ulong, ulong[]> _pages = [];

    /// <summary>Adds a number.</summary>
    /// <returns>False if the set has contained it.</returns>
    public bool Add(ulong oid)
    {
        if (!_pages.TryGetValue(oid / PageBits, out var page))
        {
            _pages.Add(oid / PageBits, page = new ulong[PageBits / 64]);
        }
        ref var word = ref page[oid % PageBits / 64];
        var isNew = (word & (1UL << (int)(oid % 64))) == 0;
        word |= 1UL << (int)(oid % 64);
        return isNew;
    }

    /// <summary>Whether the set contains a number.</summary>
    public bool Contains(ulong oid) =>
        _pages.TryGetValue(oid / PageBits, out var page) && (page[oid % PageBits / 64] & (1UL << (int)(oid % 64))) != 0;
}

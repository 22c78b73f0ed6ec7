using System.Runtime.CompilerServices;

namespace Synod.Api.Redis.Collections;

/// <summary>
/// What reads have found out about one stored collection. The reads of an unchanged register get the same memory, so
/// they share its directory, which lives as long as that memory. Any thread may use it.
/// </summary>
/// <remarks>Each part is built only when a read needs it, because the next change makes a new directory.</remarks>
internal sealed class ElementDirectory(ArraySegment<byte> stored)
{
    /// <summary>A walk over a shorter collection costs no more than finding its directory.</summary>
    private const int BytesMin = 4096;

    /// <summary>Building the index takes about as long as so many searches.</summary>
    private const int SearchesMax = 16;

    private static readonly ConditionalWeakTable<byte[], ElementDirectory> Known = [];

    private readonly ArraySegment<byte> _stored = stored;
    private volatile int[]? _elements;
    private volatile NameIndex? _names;
    private int _searches;

    /// <summary>All elements in their order; null until a read has listed them.</summary>
    public int[]? Elements
    {
        get => _elements;
        set => _elements = value;
    }

    /// <summary>The directory of bytes that never change; null if they need none.</summary>
    public static ElementDirectory? Of(ArraySegment<byte> stored)
    {
        if (stored.Count < BytesMin)
        {
            return null;
        }
        // One array can hold several values.
        if (!Known.TryGetValue(stored.Array!, out var directory) || directory._stored != stored)
        {
            directory = new ElementDirectory(stored);
            Known.AddOrUpdate(stored.Array!, directory);
        }
        return directory;
    }

    /// <summary>Counts a search. Returns the elements by their names, or null while walks are cheaper.</summary>
    public NameIndex? NamesFor(StoredElements searcher)
    {
        if (_names is null && Interlocked.Increment(ref _searches) >= SearchesMax)
        {
            var elements = searcher.InOrder;
            var names = new NameIndex(element => Entries.EntryAt(_stored.Array!, element), elements.Length, work: null);
            names.Numbers.UnionWith(elements);
            _names = names;
        }
        return _names;
    }
}

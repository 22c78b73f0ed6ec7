namespace Synod.Node.Limits;

/// <summary>
/// Divides the memory of a node among its stores and APIs. Each part claims its shares when it starts, and the earlier
/// shares shrink to make room. Stored data gets a fifth to half of the memory, and buffers get what remains.
/// </summary>
/// <param name="memoryBytes">The memory that the process may use. By default, every claim gets what it wants.</param>
internal sealed class MemoryLedger(long memoryBytes = long.MaxValue)
{
    /// <summary>The part for shares that all stores and APIs use together.</summary>
    internal const string Node = "node";

    /// <summary>
    /// The keys and one API get what they want, also where the floors of their limits exceed the memory.
    /// </summary>
    private const int UndividedPartsMax = 2;

    private const int BisectionSteps = 64;

    /// <summary>A share gets a multiple of its weight, within its bounds. Its whole kind has one factor.</summary>
    internal sealed record Entry(
        string Part, string Purpose, bool IsData, long Weight, long Least, long Most, MemoryShare Share)
    {
        public long At(double factor) => factor * Weight >= Most ? Most : Math.Max(Least, (long)(factor * Weight));
    }

    private readonly Lock _claiming = new();
    private volatile Entry[] _entries = [];

    /// <summary>The memory that the process may use.</summary>
    public long MemoryBytes => memoryBytes;

    /// <summary>The number of stores whose content is in memory.</summary>
    public int Stores { get; private set; }

    /// <summary>All shares, in the order of their claims.</summary>
    internal IReadOnlyList<Entry> Entries => _entries;

    /// <summary>Claims memory for requests or answers. A repeated claim returns the same share.</summary>
    /// <param name="part">The store or API, such as <c>redis</c>.</param>
    /// <param name="purpose">What the memory holds, such as <c>answers</c>.</param>
    /// <param name="wantedBytes">The limit if there is enough memory.</param>
    /// <param name="leastBytes">The share does not shrink below this.</param>
    public MemoryShare Claim(string part, string purpose, long wantedBytes, long leastBytes) =>
        Add(new(part, purpose, false, wantedBytes, Math.Min(leastBytes, wantedBytes), wantedBytes, new(0)), false);

    /// <summary>Like <see cref="Claim"/>, for a limit that cannot change later.</summary>
    /// <returns>The bytes of the share.</returns>
    public long Reserve(string part, string purpose, long wantedBytes, long leastBytes) =>
        Add(new(part, purpose, false, wantedBytes, Math.Min(leastBytes, wantedBytes), wantedBytes, new(0)), true)
            .BytesMax;

    /// <summary>Claims memory for the content of a store.</summary>
    /// <param name="part">The store.</param>
    /// <param name="weightBytes">Its share while the stores have enough memory, but none to spare.</param>
    /// <param name="mostBytes">The share does not grow above this.</param>
    internal MemoryShare ClaimData(string part, long weightBytes, long mostBytes) =>
        Add(new(part, "data", true, weightBytes, 0, mostBytes, new(0)), false);

    /// <summary>Gives the entries as much as fits, and returns their sum.</summary>
    private static double Divide(Entry[] entries, double bytes)
    {
        // At this factor, every entry has reached its upper bound.
        var (fits, exceeds) = (0.0, 64.0);
        for (var step = 0; step < BisectionSteps; step++)
        {
            var factor = (fits + exceeds) / 2;
            (fits, exceeds) = SumAt(factor) <= bytes ? (factor, exceeds) : (fits, factor);
        }
        Array.ForEach(entries, entry => entry.Share.BytesMax = entry.At(fits));
        return SumAt(fits);

        double SumAt(double factor) => entries.Sum(entry => (double)entry.At(factor));
    }

    private MemoryShare Add(Entry claim, bool isFixed)
    {
        lock (_claiming)
        {
            if (Array.Find(_entries, entry => entry.Part == claim.Part && entry.Purpose == claim.Purpose) is { } known)
            {
                return known.Share;
            }
            Divide([.. _entries, claim]);
            var bytes = claim.Share.BytesMax;
            _entries = [.. _entries, isFixed ? claim with { Least = bytes, Most = bytes } : claim];
            Stores += claim.IsData ? 1 : 0;
            return claim.Share;
        }
    }

    private void Divide(Entry[] entries)
    {
        var (data, buffers) =
            (Array.FindAll(entries, static e => e.IsData), Array.FindAll(entries, static e => !e.IsData));
        var parts = entries.Select(static entry => entry.Part).Where(static part => part != Node).Distinct().Count();
        if (memoryBytes == long.MaxValue || (parts <= UndividedPartsMax && data.Length <= 1))
        {
            Array.ForEach(entries, static entry => entry.Share.BytesMax = entry.Most);
            return;
        }
        var leftByBuffers = memoryBytes - buffers.Sum(static entry => (double)entry.Least);
        Divide(buffers, memoryBytes - Divide(data, Math.Clamp(leftByBuffers, memoryBytes / 5, memoryBytes / 2)));
    }
}

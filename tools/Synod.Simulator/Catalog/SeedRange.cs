namespace Synod.Simulator.Catalog;

/// <summary>Consecutive seeds. Many worlds begin them with different faults, so that few seeds cover all.</summary>
internal readonly record struct SeedRange(ulong First, int Count)
{
    /// <summary>The seeds in their order.</summary>
    public IEnumerable<ulong> All
    {
        get
        {
            var first = First;
            return Enumerable.Range(0, Count).Select(offset => first + (ulong)offset);
        }
    }
}

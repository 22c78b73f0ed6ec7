namespace Synod.KeyValue.Reads;

/// <summary>The work of a long read in one turn. By default, a slice takes some milliseconds.</summary>
/// <param name="StepsMax">The steps of <see cref="Apply.StoreWork"/> in one slice.</param>
/// <param name="StepsMin">Every new read gets so many steps, so that a short one never waits for long ones.</param>
/// <param name="SortedItems">The items in one slice of a <see cref="SlicedSort{T}"/>.</param>
internal sealed record SliceSizes(
    long StepsMax = 100_000, long StepsMin = 4_000, int SortedItems = SliceSizes.SortedItemsDefault)
{
    public const int SortedItemsDefault = 8192;
}

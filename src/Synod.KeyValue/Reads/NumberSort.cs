using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>
/// Gives the result of <see cref="VersionOrder"/> for a revision or a version, in a few passes. So the work grows like
/// that of any range, and needs no limit. It is a radix sort, which keeps equal numbers in the order of their keys.
/// </summary>
internal static class NumberSort
{
    /// <summary>The time for one version, in the steps of <see cref="Apply.StoreWork"/>.</summary>
    public const int StepsPerVersion = 2;

    private const int DigitBits = 8;

    /// <param name="all">The versions, in the order of their keys.</param>
    /// <param name="versions">Their table.</param>
    /// <param name="target">A target that is a number.</param>
    /// <param name="isDescending">Whether the greatest number comes first.</param>
    public static void Sort(Span<uint> all, VersionTable versions, SortTarget target, bool isDescending)
    {
        var (numbers, differentBits) = (new ulong[all.Length], 0UL);
        for (var index = 0; index < all.Length; index++)
        {
            var (mod, create, version, _) = versions.NumbersOf(in versions[all[index]]);
            var number = target == SortTarget.Version ? version : target == SortTarget.ModRevision ? mod : create;
            numbers[index] = (ulong)(isDescending ? long.MaxValue - number : number);
            differentBits |= numbers[index] ^ numbers[0];
        }
        var (sortedNumbers, sorted) = (new ulong[all.Length], new uint[all.Length]);
        Span<int> places = stackalloc int[1 << DigitBits];
        for (var shift = 0; differentBits != 0; shift += DigitBits, differentBits >>= DigitBits)
        {
            FindPlaces(numbers, shift, places);
            for (var index = 0; index < all.Length; index++)
            {
                var place = places[DigitOf(numbers[index], shift)]++;
                (sortedNumbers[place], sorted[place]) = (numbers[index], all[index]);
            }
            (numbers, sortedNumbers) = (sortedNumbers, numbers);
            sorted.CopyTo(all);
        }
    }

    private static int DigitOf(ulong number, int shift) => (int)((number >> shift) & ((1 << DigitBits) - 1));

    /// <summary>Finds where the numbers with each digit begin.</summary>
    private static void FindPlaces(ulong[] numbers, int shift, Span<int> places)
    {
        places.Clear();
        foreach (var number in numbers)
        {
            places[DigitOf(number, shift)]++;
        }
        for (int digit = 0, next = 0; digit < places.Length; digit++)
        {
            (places[digit], next) = (next, next + places[digit]);
        }
    }
}

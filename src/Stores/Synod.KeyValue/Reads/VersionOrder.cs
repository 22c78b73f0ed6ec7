using Synod.KeyValue.Apply;
using Synod.KeyValue.Versions;

namespace Synod.KeyValue.Reads;

/// <summary>A result of a sorted read.</summary>
/// <param name="Number">Its sort target, if that is a number.</param>
/// <param name="Place">Its place in the order of keys, which decides between equal results.</param>
/// <param name="Version">Its version.</param>
internal readonly record struct Ranked(long Number, uint Place, uint Version);

/// <summary>Orders the results of a sorted read from the last to the first, and counts the work.</summary>
internal sealed class VersionOrder(KeySpace space, SortTarget target, bool isDescending) : IComparer<Ranked>
{
    private const int NumbersPerStep = 4;

    private uint _comparisons;

    public Ranked RankOf(uint version, long place)
    {
        var (mod, create, puts, _) = space.Versions.NumbersOf(in space.Versions[version]);
        return new(target == SortTarget.Version ? puts : target == SortTarget.ModRevision ? mod : create,
            (uint)place, version);
    }

    public int Compare(Ranked x, Ranked y)
    {
        space.Versions.Steps += ++_comparisons % NumbersPerStep == 0 ? 1 : 0;
        var order = target == SortTarget.Value ? CompareValues(x.Version, y.Version) : x.Number.CompareTo(y.Number);
        return order == 0 ? y.Place.CompareTo(x.Place) : isDescending ? order : -order;
    }

    private int CompareValues(uint x, uint y)
    {
        ref var one = ref space.Versions[x];
        ref var other = ref space.Versions[y];
        space.Versions.Steps += 1 + StoreWork.StepsOfValue(space, in one) + StoreWork.StepsOfValue(space, in other);
        return space.Values.Of(in one).SequenceCompareTo(space.Values.Of(in other));
    }
}

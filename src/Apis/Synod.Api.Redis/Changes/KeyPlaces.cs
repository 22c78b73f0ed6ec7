using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Changes;

/// <summary>Which arguments of a command are keys.</summary>
/// <param name="First">The index of the first key with a fixed place; 0 if there is none.</param>
/// <param name="Last">The index of the last such key; -1 for the last argument.</param>
/// <param name="Step">The distance between two such keys.</param>
/// <param name="CountAt">The index of the number of further keys, which follow it; 0 if there is none.</param>
internal readonly record struct KeyPlaces(int First, int Last, int Step = 1, int CountAt = 0)
{
    public static KeyPlaces None => default;

    public static KeyPlaces One => new(1, 1);

    public static KeyPlaces Two => new(1, 2);

    public static KeyPlaces All => new(1, -1);

    public bool IsOne => Last == 1 && CountAt == 0;

    public bool IsNone => First == 0 && CountAt == 0;

    public static KeyPlaces Counted(int countAt) => new(0, 0, CountAt: countAt);

    /// <summary>A wrong number of keys counts as 0. The command reports it before it uses a key.</summary>
    public int[] IndexesIn(Arguments arguments)
    {
        var last = Last < 0 ? arguments.Count - 1 : Math.Min(Last, arguments.Count - 1);
        var placed = First == 0 || last < First ? 0 : 1 + ((last - First) / Step);
        var counted = CountAt > 0 && CountAt < arguments.Count && Numbers.TryRead(arguments[CountAt], out long count)
            && count > 0 && count < arguments.Count - CountAt ? (int)count : 0;
        var indexes = new int[placed + counted];
        for (var i = 0; i < indexes.Length; i++)
        {
            indexes[i] = i < placed ? First + (i * Step) : CountAt + 1 + i - placed;
        }
        return indexes;
    }
}

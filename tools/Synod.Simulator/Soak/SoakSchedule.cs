using Synod.Simulator.Catalog;

namespace Synod.Simulator.Soak;

/// <summary>Chooses the next seed, so that each kind of world gets its share of the processor time.</summary>
internal sealed class SoakSchedule(IReadOnlyList<WorldKind> kinds, ulong firstSeed)
{
    /// <summary>The tests use lower seeds.</summary>
    private const long FreshSeedMin = 1_000_000;

    /// <summary>The range is so wide that two soaks are unlikely to run the same seed.</summary>
    private const long FreshSeedMax = 1_000_000_000_000;

    /// <summary>Each kind counts up from this seed.</summary>
    public ulong FirstSeed => firstSeed;

    public IReadOnlyList<SoakedKind> Kinds { get; } = [.. kinds.Select(static kind => new SoakedKind(kind))];

    public static ulong DrawFirstSeed() => (ulong)Random.Shared.NextInt64(FreshSeedMin, FreshSeedMax);

    /// <summary>Each kind gets its first seed before any gets a second one.</summary>
    public (SoakedKind Kind, ulong Seed) Next()
    {
        var next = Kinds.MinBy(static each => (each.Started > 0, each.Spent / each.Tally.Kind.SoakShare))!;
        var seed = firstSeed + next.Started;
        next.Started++;
        return (next, seed);
    }
}

/// <summary>What a soak has done with one kind of world.</summary>
internal sealed class SoakedKind(WorldKind kind)
{
    public Tally Tally { get; } = new(kind);

    /// <summary>The number of seeds that were given to workers.</summary>
    public ulong Started { get; set; }

    /// <summary>The processor time of the seeds that have ended.</summary>
    public TimeSpan Spent { get; set; }
}

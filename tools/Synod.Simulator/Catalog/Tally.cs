namespace Synod.Simulator.Catalog;

/// <summary>The sum of the seeds that a kind of world has run.</summary>
/// <param name="kind">The kind.</param>
/// <param name="length">See <see cref="SeedRun.Length"/>.</param>
internal sealed class Tally(WorldKind kind, int length = 1)
{
    /// <summary>Fresh seeds can miss a rare situation by chance, so there must be more than in the batch.</summary>
    private const int FreshBatchesMin = 5;
    private const int FreshSeedsMin = 50;

    private readonly OrderedDictionary<string, Situation> _situations = [];
    private readonly List<SeedFailure> _failures = [];

    public WorldKind Kind => kind;

    public int Passed { get; private set; }

    public IReadOnlyList<SeedFailure> Failures => _failures;

    public int Seeds => Passed + _failures.Count;

    public IEnumerable<Situation> Situations => _situations.Values;

    /// <summary>Whether so many seeds have run that they should have reached each situation.</summary>
    public bool IsLarge => Seeds >= Math.Max(FreshSeedsMin, FreshBatchesMin * kind.Batch.Count);

    /// <summary>The situations that the seeds have not reached, or too rarely.</summary>
    public IEnumerable<Situation> Missed =>
        Situations.Where(situation => situation.Count == 0 || situation.Count < situation.PerSeedMin * Seeds);

    public void Add(ulong seed, SeedResult result)
    {
        if (result.Violations.Count == 0)
        {
            Passed++;
        }
        else
        {
            _failures.Add(new SeedFailure(seed, kind.CommandOf(seed, length), result.Plan, result.Violations));
        }
        foreach (var situation in result.Situations)
        {
            var before = _situations.TryGetValue(situation.Name, out var sum) ? sum.Count : 0;
            _situations[situation.Name] = situation with { Count = before + situation.Count };
        }
    }

    public string DescribeMiss(Situation missed) =>
        $"{kind.Name}: {Seeds} seeds have reached \"{missed.Name}\" {missed.Count} times, which is too rare";
}

/// <summary>A seed whose world has shown something wrong.</summary>
internal sealed record SeedFailure(ulong Seed, string Command, string Plan, IReadOnlyList<string> Violations)
{
    private const int ViolationsShown = 5;

    /// <summary>The command that repeats the seed. A shell takes the plan for a comment.</summary>
    public string CommandWithPlan => Plan.Length == 0 ? Command : $"{Command}  # {Plan}";

    public override string ToString() =>
        string.Join("\n    ", Violations.Take(ViolationsShown).Prepend(CommandWithPlan));
}

namespace Synod.Samples.Exercise.Judging;

/// <summary>A cluster, and what may happen in it. Messages are lost, repeated and reordered on every level.</summary>
internal sealed record Level(string Name, int Proposers, bool HasRetries, bool HasCrashes, int RandomRuns)
{
    public const int Acceptors = 3;

    public static IReadOnlyList<Level> All { get; } =
    [
        new("1. One proposer", Proposers: 1, HasRetries: false, HasCrashes: false, RandomRuns: 1000),
        new("2. Two proposers", Proposers: 2, HasRetries: false, HasCrashes: false, RandomRuns: 5000),
        new("3. Proposers try again", Proposers: 2, HasRetries: true, HasCrashes: false, RandomRuns: 40_000),
        new("4. Processes crash", Proposers: 2, HasRetries: true, HasCrashes: true, RandomRuns: 40_000),
        new("5. Three proposers", Proposers: 3, HasRetries: true, HasCrashes: true, RandomRuns: 40_000),
    ];

    public int Processes => Proposers + Acceptors;

    public bool IsProposer(int process) => process < Proposers;

    public string NameOf(int process) => IsProposer(process) ? $"p{process + 1}" : $"a{process - Proposers + 1}";
}

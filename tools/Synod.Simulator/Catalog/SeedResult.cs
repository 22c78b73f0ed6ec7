using Synod.Simulation.Time;

namespace Synod.Simulator.Catalog;

/// <summary>What one world has shown.</summary>
/// <param name="Violations">What the judges have found. The first one is usually the cause of the others.</param>
/// <param name="TraceHash">Two runs with the same hash have done the same.</param>
/// <param name="Situations">Every situation of the kind, also those that this seed has not reached.</param>
internal sealed record SeedResult(
    IReadOnlyList<string> Violations, ulong TraceHash, IReadOnlyList<Situation> Situations)
{
    /// <summary>What the operator has done, in worlds that have one.</summary>
    public string Plan { get; init; } = "";

    public static SeedResult Of(
        Scheduler scheduler, IReadOnlyList<string> violations, IReadOnlyList<Situation> situations) =>
        new(violations, scheduler.TraceHash, situations);

    /// <summary>The result of a world that has not run to its end.</summary>
    public static SeedResult Failed(string why) => new([why], TraceHash: 0, Situations: []);
}

/// <summary>
/// Something that a kind of world exists for. If no seed reaches it, the judges pass without checking anything.
/// </summary>
/// <param name="Name">What has happened.</param>
/// <param name="Count">How often it has happened.</param>
/// <param name="PerSeedMin">The lowest average that a batch may have. It must happen once in any case.</param>
internal sealed record Situation(string Name, long Count, double PerSeedMin = 0);

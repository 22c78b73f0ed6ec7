using Synod.Simulator.Catalog;

namespace Synod.Simulator.Tests;

/// <summary>Kinds of worlds whose results a test decides.</summary>
internal static class SampleKinds
{
    public static WorldKind Of(string name, Func<ulong, SeedResult> result) =>
        new(name, "", run => result(run.Seed)) { Batch = new(1, 4) };

    public static SeedResult Passed(params Situation[] situations) => new([], TraceHash: 0, situations);
}

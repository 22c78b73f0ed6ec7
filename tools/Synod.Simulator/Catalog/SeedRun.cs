using System.Globalization;
using Synod.Simulation.Time;

namespace Synod.Simulator.Catalog;

/// <summary>How to run one world.</summary>
/// <param name="Seed">Decides everything that happens.</param>
internal sealed record SeedRun(ulong Seed)
{
    /// <summary>How many times as long the faults last. Not every kind of world uses it.</summary>
    public int Length { get; init; } = 1;

    /// <summary>Gets every message, fault and answer.</summary>
    public TextWriter? Trace { get; init; }

    /// <summary>Lets the world write its trace, if one is wanted.</summary>
    public void Follow(Scheduler scheduler)
    {
        if (Trace is { } trace)
        {
            scheduler.Reader = (now, line) =>
                trace.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{now.Nanoseconds / 1e6,12:F3} {line}"));
        }
    }
}

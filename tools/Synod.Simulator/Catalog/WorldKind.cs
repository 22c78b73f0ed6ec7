namespace Synod.Simulator.Catalog;

/// <summary>A kind of world. Each seed draws one world of this kind.</summary>
/// <param name="Name">Its name on the command line and in the summary of a soak.</param>
/// <param name="Summary">What it simulates.</param>
/// <param name="Simulate">Runs one seed, and counts the situations that the kind exists for.</param>
internal sealed record WorldKind(string Name, string Summary, Func<SeedRun, SeedResult> Simulate)
{
    /// <summary>The seeds that the tests run. Together they must reach every situation.</summary>
    public required SeedRange Batch { get; init; }

    /// <summary>Its part of the processor time of a soak, relative to the other kinds.</summary>
    public int SoakShare { get; init; } = 1;

    /// <summary>Runs one seed. An exception, for example of a check in the product, is a violation.</summary>
    public SeedResult Run(SeedRun run)
    {
        try
        {
            return Simulate(run);
        }
        catch (Exception thrown)
        {
            return SeedResult.Failed($"exception: {thrown}");
        }
    }

    public string CommandOf(ulong seed, int length = 1) =>
        $"./test.sh --seed {Name} {seed}" + (length == 1 ? "" : $" --length {length}");
}

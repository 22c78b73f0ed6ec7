namespace Synod.Simulator.Growth.Suites;

/// <summary>The content of S3 on three of four members. The fourth is a learner, and gets the requests.</summary>
internal sealed class ThreeCopiesSuite : S3Suite
{
    public override Dimension[] Dimensions => base.Dimensions[..1];

    public override async Task FoundAsync(MeteredCluster cluster)
    {
        foreach (var machine in cluster.World.Machines)
        {
            machine.KeepThreeCopies();
        }
        await cluster.Tools.FoundAsync();
        await cluster.Tools.ReadyAsync(await cluster.Tools.AddLearnerAsync());
        await cluster.RestAsync();
    }

    public override IEnumerable<Probe> Probes() => Content();

    /// <summary>The placement adds no operation to those of S3.</summary>
    public override Task<IEnumerable<string>> OperationsAsync() => Task.FromResult<IEnumerable<string>>([]);
}

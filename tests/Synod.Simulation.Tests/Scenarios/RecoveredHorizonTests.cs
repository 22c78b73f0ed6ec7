using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.Registers;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The script runs in simulated time.

/// <summary>The only survivor has missed a change of members, and has just learnt its common horizon.</summary>
public sealed class RecoveredHorizonTests
{
    private const int Buckets = 200;

    private readonly NodeWorld _world = new(seed: 1);
    private (int Recovered, int Grown) _found;

    [Fact]
    [Trait("Category", "Slow")]
    public void The_metadata_of_objects_outlasts_the_growth_of_the_recovered_cluster()
    {
        _world.Options.Founders = 3;
        _world.Stores.Add(StoreName.Objects);
        Array.ForEach([StoreName.Keys, StoreName.Objects], _world.Clients.Start);
        _world.Clients.Rest = true;
        Assert.Empty(_world.Run(RunAsync).Violations);
        Assert.Equal((Buckets, Buckets), _found);
    }

    private static Catalog CatalogOf(NodeMachine member) => member.Process!.Find(StoreName.Objects)!.Blobs!.Catalog;

    /// <summary>The format of the directory does not tell, because a patch raises that too.</summary>
    private static bool HasHorizon(NodeMachine member) => member.Process is { IsServing: true } process
        && process.Find(StoreName.Objects)?.Blobs!.Environment.Registers is RegisterNode { HasStoredHorizons: true };

    private async Task RunAsync()
    {
        var tools = new OperatorTools(_world, new Time.Chance(1));
        await tools.FoundAsync();
        var (first, survivor) = (tools.Members[0], tools.Members[2]);
        for (var i = 0; i < Buckets; i++)
        {
            var bucket = StoreCalls.Bucket with { Name = $"bucket{i}" };
            await CatalogOf(first).UpdateBucketAsync(bucket.Name, _ => bucket);
        }
        await _world.Routines.DelayAsync(1000);
        survivor.Stop();
        await CatalogOf(first).UpdateBucketAsync(StoreCalls.Bucket.Name, static _ => StoreCalls.Bucket);
        await CatalogOf(first).UpdateBucketAsync(StoreCalls.Bucket.Name, static _ => null);
        await tools.UntilAsync(static () => "no horizon rises", () => HasHorizon(first));
        await tools.ReadyAsync(await tools.AddAsync());
        await _world.Routines.DelayAsync(10_000);

        tools.Start(survivor);
        for (var waited = 0; !HasHorizon(survivor); waited++)
        {
            Assert.InRange(waited, 0, 30_000);
            await _world.Routines.DelayAsync(1);
        }
        tools.Members.FindAll(member => member != survivor).ForEach(static member => member.Stop());
        tools.Members.RemoveAll(member => member != survivor);
        await _world.Routines.DelayAsync(1000);
        survivor.Stop();

        new OfflineTool(survivor).Recover();
        tools.Start(survivor);
        await tools.ReadyAsync(survivor);
        _found.Recovered = (await CatalogOf(survivor).ListBucketsAsync()).Count;
        await tools.ReadyAsync(await tools.AddAsync());
        await _world.Routines.DelayAsync(10_000);
        _found.Grown = (await CatalogOf(survivor).ListBucketsAsync()).Count;
    }
}

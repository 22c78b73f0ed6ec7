using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Simulation.Blobs;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulator.Fairness;

/// <summary>Reads or replaces one object in the metadata of S3, as a get or a short put does.</summary>
internal sealed class ObjectCompetitor : Competitor
{
    private readonly Blobs.Metadata.Catalog _catalog;
    private readonly bool _writes;

    public ObjectCompetitor(FairnessWorld world, RegisterProcess process, RegisterCalls registers, Chance chance)
        : base(world, process, chance)
    {
        _catalog = new(registers);
        _writes = !chance.OneIn(4);
        world.Judge.Rivals += _writes ? 1 : 0;
    }

    protected override Task StepAsync() => TimeAsync(_writes ? "a put" : "a get", async () =>
    {
        try
        {
            await (_writes ? PutAsync() : _catalog.ReadAsync(BlobWorld.Bucket.KeyOf(World.Key)));
            return default;
        }
        catch (BlobException failed)
        {
            return new Answer(failed.Message, failed.Failure == BlobFailure.Busy);
        }
    });

    private Task<ObjectRecord> PutAsync()
    {
        var version = new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch) { ETag = $"{Chance.Next():x}" };
        return _catalog.UpdateAsync(BlobWorld.Bucket, World.Key, (record, _) => record.With(version));
    }
}

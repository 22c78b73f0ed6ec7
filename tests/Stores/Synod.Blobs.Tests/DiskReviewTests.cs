using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;

namespace Synod.Blobs.Tests;

public sealed class DiskReviewTests
{
    private static readonly ChunkId Id = ChunkId.Of([1]);

    private readonly ScriptedCluster _cluster = new();
    private readonly DiskReview _review;

    public DiskReviewTests() => _review = new DiskReview(_cluster.Node);

    [Fact]
    public void Damage_is_remembered_until_its_chunk_has_left_the_disk() => _cluster.Run(async () =>
    {
        _cluster.Disk[Id] = null;
        await _review.BeginAsync();
        await _review.BeginAsync();
        Assert.Equal((true, false), (_review.HasDamage, _review.Has(Id)));

        _cluster.Disk.Clear();
        await _review.BeginAsync();

        Assert.False(_review.HasDamage);
    });

    [Fact]
    public void Successive_scrubs_read_every_chunk_in_turn() => _cluster.Run(async () =>
    {
        var chunks = Enumerable.Range(0, 4).Select(static i => ChunkId.Of([(byte)i])).ToList();
        chunks.ForEach(id => _cluster.Disk[id] = null);

        for (var intact = chunks.Count - 1; intact >= 0; intact--)
        {
            await _review.BeginAsync();
            Assert.Equal(intact, chunks.Count(_review.Has));
            _review.End();
            await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.CollectInterval);
        }
    });

    [Fact]
    public void A_chunk_that_has_arrived_since_the_listing_is_not_fetched() => _cluster.Run(async () =>
    {
        await _review.BeginAsync();
        _cluster.Disk[Id] = new byte[] { 1 };

        Assert.Equal(ChunkStatus.Done, await _review.RepairAsync(Id));

        Assert.Equal((true, false, 0), (_review.Has(Id), _review.HasFailedRepair, _cluster.Sent.Count));
    });

    [Theory]
    [InlineData(ChunkStatus.Missing, false)]
    [InlineData(ChunkStatus.Failed, true)]
    internal void A_repair_has_failed_only_if_a_peer_may_have_the_chunk(ChunkStatus answer, bool hasFailed) =>
        _cluster.Run(async () =>
        {
            _cluster.Answer = (_, _) => answer;
            await _review.BeginAsync();

            await _review.RepairAsync(Id);

            Assert.Equal((hasFailed, false), (_review.HasFailedRepair, _review.Has(Id)));
        });
}

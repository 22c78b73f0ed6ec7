using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Blobs.Tests;

public sealed class SharedPartsTests
{
    private readonly ScriptedCluster _cluster = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_sends_no_content_and_keeps_its_chunks_without_its_source(bool isGateOpen) =>
        _cluster.Run(async () =>
        {
            await _cluster.PutAsync(chunks: 3);
            var (chunks, sentBefore) = (_cluster.Disk.Keys.ToArray(), _cluster.Sent.Count);
            _cluster.IsGateOpen = isGateOpen;
            using var copy = _cluster.NewUpload();
            await copy.SharePartsAsync([chunks[..2], chunks[2..]]);
            await _cluster.Node.Catalog.UpdateAsync(copy.Key, static record => record.WithoutVersion("v"));
            await CollectAsync();
            await copy.CommitAsync(record => record.With(new ObjectVersion("copy", DateTimeOffset.UnixEpoch)
            {
                Extents = [new(copy.Blobs[0], 2), new(copy.Blobs[1], 1)],
            }));
            await CollectAsync();

            Assert.Equal(
                [(isGateOpen ? ChunkMessage.Share : ChunkMessage.Keep, 0)],
                _cluster.Sent.Skip(sentBefore).Select(static each => (each.Message, each.Content.Length)).Distinct());
            Assert.Equal(chunks, _cluster.Disk.Keys);
            Assert.Equal(chunks[2..], await _cluster.Node.ChunksOfAsync(copy.Key, copy.Blobs[1]));
            Assert.Empty((await _cluster.Node.Catalog.ReadAsync(copy.Key)).Running);
        });

    [Fact]
    public void A_copy_is_not_committed_after_one_of_its_blobs_was_cancelled() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 2);
        using var copy = _cluster.NewUpload();
        await copy.SharePartsAsync([.. _cluster.Disk.Keys.Select(static id => new[] { id })]);
        await _cluster.Node.Catalog.UpdateAsync(copy.Key, record => record.WithoutUpload(copy.Blobs[1]));
        await Assert.ThrowsAsync<BlobException>(() => copy.CommitAsync(static record => record));
    });

    [Fact]
    public void A_chunk_that_is_shared_during_a_pass_survives_it() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 1);
        var id = _cluster.Disk.Keys.Single();
        _cluster.Node.Local.BeginPass([id]);
        using var copy = _cluster.NewUpload();
        await copy.ShareAsync([id]);
        await copy.CommitAsync(static record => record);
        await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.RetryAfter); // The peers alone are a quorum.
        Assert.False(await _cluster.Node.Local.DeleteIfUnmarkedAsync(id));
    });

    private async Task CollectAsync()
    {
        await _cluster.PassAsync();
        await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.CollectInterval);
        await _cluster.PassAsync();
    }
}

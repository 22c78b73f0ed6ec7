using Synod.Blobs.Chunks;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

public sealed class ChunkFaultTests
{
    private readonly ScriptedCluster _cluster = new();

    [Fact]
    public void A_damaged_chunk_counts_as_missing_until_it_is_repaired() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 8);
        var damaged = _cluster.Disk.Keys.First();
        _cluster.Disk[damaged] = null;
        _cluster.Answer = (_, _) => ChunkStatus.Failed;
        for (var passes = 1; await _cluster.PassAsync(); passes++)
        {
            Assert.True(passes < 8);
            await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.CollectInterval);
        }
        Assert.False(await _cluster.PassAsync());
        Assert.Equal(1, _cluster.Node.Counters.Missing);
        _cluster.Answer = (_, _) => ChunkStatus.Done;
        Assert.True(await _cluster.PassAsync());
        Assert.NotNull(_cluster.Disk[damaged]);
    });

    [Fact]
    public void A_pass_stops_fetching_when_the_disk_is_full_and_the_next_one_tries_again() => _cluster.Run(async () =>
    {
        _cluster.IsDiskFull = true;
        await _cluster.PutAsync(chunks: 50);
        Assert.False(await _cluster.PassAsync());
        Assert.Equal(50, _cluster.Node.Counters.Missing);
        Assert.InRange(_cluster.Sent.Count(packet => packet.Message == ChunkMessage.Fetch), 1, 4);
        _cluster.IsDiskFull = false;
        Assert.True(await _cluster.PassAsync());
    });

    [Fact]
    public void A_copy_does_not_wait_for_a_silent_node_if_another_one_can_take_the_chunk() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 1);
        _cluster.Answer = (peer, request) =>
            peer == ScriptedCluster.Third ? null : request.Content.IsEmpty ? ChunkStatus.Missing : ChunkStatus.Done;
        var resend = _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.ResendAfter);
        using var copy = _cluster.NewUpload();
        await copy.ShareAsync([_cluster.Sent[0].Id]);
        await copy.CommitAsync(record => record);
        Assert.False(resend.IsCompleted);
    });

    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    public void A_read_waits_for_a_silent_node_only_as_long_as_its_busy_link_delays_answers(int milliseconds) =>
        _cluster.Run(async () =>
        {
            await _cluster.PutAsync(chunks: 1);
            _cluster.Disk.Clear();
            var (late, began) = (TimeSpan.FromMilliseconds(milliseconds), _cluster.Node.Actor.Now);
            _cluster.Delay = new LinkDelay(default, late, late);
            _cluster.Answer = (peer, _) => peer == ScriptedCluster.Third ? ChunkStatus.Done : null;

            await _cluster.Node.ReadAsync(_cluster.Sent[0].Id);

            Assert.InRange(_cluster.Node.Actor.Now - began, late, late + (_cluster.Node.Options.RetryAfter * 2));
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(300_000, 20)]
    [InlineData(4, 40)]
    public void Chunks_of_abandoned_uploads_do_not_pile_up_behind_slow_peers(int bytes, int sentMax) =>
        _cluster.Run(async () =>
        {
            _cluster.Answer = (_, _) => null;
            for (var i = 0; i < 200; i++)
            {
                using var upload = _cluster.NewUpload();
                await upload.AddAsync((byte[])[.. BitConverter.GetBytes(i), .. new byte[bytes - sizeof(int)]]);
            }
            await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.RetryAfter);
            _cluster.Answer = (_, _) => ChunkStatus.Done;
            await _cluster.Node.Actor.DelayAsync(_cluster.Node.Options.TransferTimeout);
            Assert.InRange(_cluster.Sent.DistinctBy(packet => packet.Id).Count(), 1, sentMax);
        });
}

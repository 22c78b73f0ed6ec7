using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

public sealed class MaintenancePassTests
{
    private readonly ScriptedCluster _cluster = new();

    private BlobNode Node => _cluster.Node;

    [Fact]
    public void A_node_that_may_have_missed_a_bucket_writes_it_again() => _cluster.Run(async () =>
    {
        var first = await Node.Registers.ReadAsync(RegisterKeys.OfBucket("b"));
        Assert.True(await WritesBucketAsync());
        Assert.False(await WritesBucketAsync());
        _cluster.Reconnect();
        await Node.Actor.DelayAsync(Node.Options.RetryAfter);
        Assert.True(await WritesBucketAsync());
        await Node.Actor.DelayAsync(Node.Options.CollectInterval);
        Assert.True(await WritesBucketAsync());
        var last = await Node.Registers.ReadAsync(RegisterKeys.OfBucket("b"));
        Assert.Equal(first.Payload!.Value.ToArray(), last.Payload!.Value.ToArray());
    });

    [Fact]
    public void A_pass_does_not_bring_back_a_bucket_that_is_deleted_meanwhile() => _cluster.Run(async () =>
    {
        _cluster.Registers.Before = request =>
        {
            if (request is ChangeRequest)
            {
                _cluster.Registers.Before = _ => null;
                Assert.True(Node.Registers.WriteAsync(RegisterKeys.OfBucket("b"), default).IsCompletedSuccessfully);
            }
            return null;
        };
        await _cluster.PassAsync();
        Assert.Null(await Node.Catalog.ReadBucketAsync("b"));
    });

    [Fact]
    public void A_node_whose_journal_is_full_frees_space_but_reports_no_progress() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 3);
        using (var failed = _cluster.NewUpload())
        {
            await failed.AddAsync("half"u8.ToArray());
        }
        var key = (await Node.Catalog.ReadBucketAsync("b"))!.KeyOf("k");
        await Node.Catalog.UpdateAsync(key, record => record.WithoutVersion("v"));
        _cluster.Registers.Before = request => request is ChangeRequest ? RegisterFailure.NoSpace : null;
        Assert.False(await _cluster.PassAsync());
        await Node.Actor.DelayAsync(Node.Options.CollectInterval);
        Assert.False(await _cluster.PassAsync());
        Assert.Equal("half"u8.ToArray(), Assert.Single(_cluster.Disk).Value!.Value.ToArray());
        _cluster.Registers.Before = _ => null;
        Assert.True(await _cluster.PassAsync());
    });

    [Fact]
    public void A_new_member_reports_its_progress_although_the_memory_for_metadata_is_full() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 1);
        await _cluster.PassAsync();
        await Node.Registers.WriteAsync(RegisterKeys.OfProgress(Node.Environment.Self), default);
        _cluster.Registers.Before = request =>
            request is ChangeRequest { IgnoresMemoryLimit: false } ? RegisterFailure.NoMemory : null;
        Assert.True(await _cluster.PassAsync());
    });

    [Fact]
    public void Frequent_passes_verify_no_more_chunks_than_one_pass_in_each_interval() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 3);
        for (var pass = 0; pass < 25; pass++)
        {
            await _cluster.PassAsync();
            await Node.Actor.DelayAsync(Node.Options.CollectInterval / 10);
        }
        Assert.Equal(3 * Node.Options.ScrubChunksPerPass, _cluster.Reads);
    });

    [Fact]
    public void The_upload_of_a_voter_is_cancelled_only_after_an_interval_without_a_link() => _cluster.Run(async () =>
    {
        var key = (await Node.Catalog.ReadBucketAsync("b"))!.KeyOf("k");
        await Node.Catalog.UpdateAsync(key, record => record.Begin(7, ScriptedCluster.Third, _ => true));
        Assert.True(await RunsAfterAsync(Node.Options.CollectInterval * 2));
        _cluster.Disconnect();
        _cluster.Answer = static (_, _) => ChunkStatus.Missing;
        Assert.True(await RunsAfterAsync(Node.Options.CollectInterval * 0.6));
        _cluster.Answer = static (_, _) => null; // The fault can lie with this node.
        Assert.True(await RunsAfterAsync(Node.Options.CollectInterval * 0.6));
        _cluster.Answer = static (_, _) => ChunkStatus.Missing;
        Assert.False(await RunsAfterAsync(TimeSpan.Zero));

        async Task<bool> RunsAfterAsync(TimeSpan time)
        {
            await Node.Actor.DelayAsync(time);
            await _cluster.PassAsync();
            return (await Node.Catalog.ReadAsync(key)).IsRunning(7);
        }
    });

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(false, true, 3)]
    [InlineData(true, false, 3)]
    public void Deleted_content_stays_for_an_interval_unless_the_first_pass_finds_it_unread(
        bool hasPassed, bool isRead, int left) => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(chunks: 3);
        var key = (await Node.Catalog.ReadBucketAsync("b"))!.KeyOf("k");
        var blob = (await Node.Catalog.ReadAsync(key)).Versions[0].Extents[0].Blob;
        await (hasPassed ? _cluster.PassAsync() : Task.CompletedTask);
        await (isRead ? Node.ChunksOfAsync(key, blob) : Task.CompletedTask);
        await Node.Catalog.UpdateAsync(key, record => record.WithoutVersion("v"));

        await _cluster.PassAsync();

        Assert.Equal(left, _cluster.Disk.Count);
        Assert.Equal(3, (await Node.ChunksOfAsync(key, blob)).Count); // Downloads on other nodes need the list.
    });

    private async Task<bool> WritesBucketAsync()
    {
        var before = await Node.Registers.ReadAsync(RegisterKeys.OfBucket("b"));
        await _cluster.PassAsync();
        return (await Node.Registers.ReadAsync(RegisterKeys.OfBucket("b"))).Version != before.Version;
    }
}

using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>The passes of a voter after the removal of another one.</summary>
public sealed class VerificationTests
{
    private const int Count = 8;

    private readonly ScriptedCluster _cluster = new(previous: Configuration.OfMajority(4));

    private BlobNode Node => _cluster.Node;

    [Fact]
    public void A_voter_reports_its_progress_only_when_no_chunk_is_damaged() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(Count);
        _cluster.Disk.Keys.Take(3).ToList().ForEach(id => _cluster.Disk[id] = null);

        await _cluster.PassAsync();
        Assert.False(await HasReportedAsync());
        _cluster.Answer = static (_, _) => ChunkStatus.Failed;
        await _cluster.PassAsync();
        Assert.False(await HasReportedAsync());
        _cluster.Answer = static (_, _) => ChunkStatus.Done;
        await _cluster.PassAsync();

        Assert.True(await HasReportedAsync());
        Assert.All(_cluster.Disk.Values, static content => Assert.NotNull(content));
    });

    [Fact]
    public void Neither_a_later_pass_nor_a_restart_reads_the_disk_again() => _cluster.Run(async () =>
    {
        await _cluster.PutAsync(Count);

        Assert.True(await _cluster.PassAsync());
        Assert.True(await _cluster.PassAsync());
        Assert.True(await new MaintenancePass(Node, new DiskReview(Node)).RunAsync(_cluster.Voters));

        Assert.Equal(Count + (2 * Node.Options.ScrubChunksPerPass), _cluster.Reads);
    });

    private async Task<bool> HasReportedAsync() =>
        (await Node.Registers.ReadAsync(RegisterKeys.OfProgress(Node.Environment.Self))).Payload is not null;
}

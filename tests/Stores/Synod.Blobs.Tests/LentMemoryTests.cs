using Synod.Blobs.Chunks;
using Synod.Contracts.Memory;

namespace Synod.Blobs.Tests;

public sealed class LentMemoryTests
{
    private const int Bytes = 100_000;

    [Fact]
    public void Memory_lasts_until_its_last_release_and_then_throws()
    {
        var memory = LentMemory.Rent(Bytes);
        LentMemory.Hold(memory[10..20]);
        LentMemory.Release(memory);
        Assert.Equal(Bytes, memory.Span.Length);
        LentMemory.Release(memory[Bytes..]);
        Assert.Throws<ObjectDisposedException>(() => memory.ToArray());
    }

    [Fact]
    public void A_late_copy_has_its_content_after_the_upload_has_released_it()
    {
        var cluster = new ScriptedCluster();
        cluster.Run(async () =>
        {
            cluster.Answer = static (peer, _) => peer == ScriptedCluster.Third ? null : ChunkStatus.Done;
            var content = LentMemory.Rent(Bytes);
            content.Span.Fill(7);
            using var upload = cluster.NewUpload();
            await upload.AddAsync(content);
            LentMemory.Release(content);
            await upload.CommitAsync(static record => record);

            cluster.Answer = static (_, _) => ChunkStatus.Done;
            await cluster.Node.Actor.DelayAsync(2 * cluster.Node.Options.ResendAfter);

            Assert.Equal(3, cluster.Sent.Count(static packet => ChunkId.Of(packet.Content.Span) == packet.Id));
            Assert.Throws<ObjectDisposedException>(() => content.ToArray());
        });
    }
}

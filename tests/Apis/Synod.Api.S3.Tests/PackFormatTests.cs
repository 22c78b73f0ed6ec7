namespace Synod.Api.S3.Tests;

/// <summary>Packs need format 5, but puts do not need packs.</summary>
public sealed class PackFormatTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Concurrent_puts_succeed_while_the_identity_cannot_be_saved()
    {
        Directory.CreateDirectory(Path.Combine(store.DataDirectory, "identity.new"));
        var bucket = await store.NewBucketAsync();
        for (var round = 0; round < 10; round++)
        {
            var replies = await Task.WhenAll(Enumerable.Range(0, 16).Select(
                key => store.SendAsync($"PUT /{bucket}/{key}", $"{round}/{key}".PadRight(5000))));
            Assert.False(store.Faulted.IsCompleted);
            Assert.All(replies, static reply => Assert.Equal("200", reply.Outcome));
        }
        Assert.Empty(Directory.GetFiles(Path.Combine(store.DataDirectory, "chunks", "packs")));
    }
}

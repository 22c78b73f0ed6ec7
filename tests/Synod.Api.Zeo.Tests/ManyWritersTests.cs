namespace Synod.Api.Zeo.Tests;

/// <summary>The 40 databases of this node share its memory, so each has room for few commands.</summary>
public sealed class ManyWritersTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    [Fact]
    [Checklist("30")]
    public async Task Simultaneous_uploads_wait_instead_of_losing_their_connections()
    {
        var (name, chunk) = (server.NewDatabase(), new byte[4 << 20]);
        await Task.WhenAll(Enumerable.Range(1, 16).Select(oid => Task.Factory.StartNew(
            () => Upload((ulong)oid), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        void Upload(ulong oid)
        {
            using var client = new TestClient(server, name);
            client.Store(1);
            client.Tell("storeBlobChunk", chunk);
            client.Tell("storeBlobEnd", oid, 0UL, TestClient.Bytes("blob"), 1);
            Assert.Equal("[]", client.Ask("vote", 1));
            Assert.StartsWith("#", client.Ask("tpc_finish", 1), StringComparison.Ordinal);
        }
    }
}

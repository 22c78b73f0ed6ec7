namespace Synod.Api.Zeo.Tests;

/// <summary>The writes of clients wait for room, although 40 databases share the memory of the node.</summary>
[Trait("Category", "Slow")]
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

    [Fact]
    public void The_longest_commands_leave_room_for_short_ones()
    {
        using var client = new TestClient(server, server.NewDatabase());
        for (var tid = 1UL; tid <= 4; tid++)
        {
            object?[] record = [1UL, new byte[7_300_000], null];
            object?[] transaction = [tid, " ", "me", "test", null, new[] { record }];
            client.Call("restoreTransactions", tid - 1, new[] { transaction });
            client.Call("new_oids", 1);
        }
        Assert.All(
            Enumerable.Range(0, 8), _ => Assert.DoesNotContain("error", client.Answer(), StringComparison.Ordinal));
    }
}

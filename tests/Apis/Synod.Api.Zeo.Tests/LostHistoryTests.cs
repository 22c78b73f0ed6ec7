namespace Synod.Api.Zeo.Tests;

/// <summary>Clients ask about revisions that a pack or a restore has removed.</summary>
public sealed class LostHistoryTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private const string Missing = "error [ZODB.POSException.POSKeyError, [#5]]";

    [Fact]
    public void An_object_that_was_deleted_before_a_pack_has_never_existed()
    {
        using var client = new TestClient(server, ServerUnderTest.KeepingDatabase);
        var stored = client.Commit(1, (5, 0, "a"), (6, 0, "b"));
        client.Store(2, (6, stored, "c"));
        client.Tell("deleteObject", 5UL, stored, 2);
        Assert.Equal("[]", client.Ask("vote", 2));
        var deleted = TestClient.IdOf(client.Ask("tpc_finish", 2));
        Assert.Equal($"['a', #{stored}, #{deleted}]", client.Ask("loadBefore", 5UL, deleted));
        Assert.Equal("nil", client.Ask("loadBefore", 5UL, stored));

        Assert.Equal("nil", client.Ask("pack", (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds, true));
        Assert.All(
            [stored, deleted, deleted + 1], before => Assert.Equal(Missing, client.Ask("loadBefore", 5UL, before)));
        Assert.Equal(Missing, client.Ask("loadSerial", 5UL, stored));
        Assert.Equal(Missing, client.Ask("history", 5UL, 1));
        Assert.Equal("nil", client.Ask("loadBefore", 6UL, stored));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_cache_whose_last_transaction_the_database_does_not_have_is_cleared()
    {
        using var client = new TestClient(server, server.NewDatabase());
        var restored = client.Commit(1, (5, 0, "a"));
        var later = client.Commit(2, (6, 0, "b"));
        Assert.Equal($"[#{later}, [#6]]", client.Ask("getInvalidations", restored));
        Assert.Equal("nil", client.Ask("getInvalidations", restored + 1));
        Assert.Equal("nil", client.Ask("getInvalidations", later + 1));
    }
}

namespace Synod.Api.Zeo.Tests;

/// <summary>No request holds up the others. The tests count records, and read no clock.</summary>
[Trait("Category", "Slow")]
public sealed class WorstRequestTests : IAsyncLifetime
{
    private const int Objects = 17_000;

    private readonly ServerUnderTest _server = new() { Databases = 1 };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    [Checklist("30")]
    public async Task Undos_count_their_objects_and_searches_pass_packed_ones_in_slices()
    {
        using var client = new TestClient(_server, "t1");
        var first = client.Commit(
            1, [.. Enumerable.Range(1, Objects).Select(static oid => ((ulong)oid, 0UL, "N.N.")), (0, 0, "N.N.")]);
        var id = TestClient.Bytes(client.Ask("undoLog", 0, 1).Split("id: '")[1].Split('\'')[0]);
        client.Store(2);
        Enumerable.Range(0, 120).ToList().ForEach(_ => client.Tell("undoa", id, 2));
        Assert.Contains("StorageTransactionError", client.Ask("vote", 2), StringComparison.Ordinal);
        client.Ask("tpc_abort", 2);

        client.Store(3);
        Enumerable.Range(1, 100).ToList().ForEach(oid => client.Tell("deleteObject", (ulong)oid, first, 3));
        client.Ask("vote", 3);
        client.Ask("tpc_finish", 3);
        await _server.Api.Searches.WaitAsync();
        client.Call("record_iternext", 1UL);
        Assert.Equal("nil", client.Ask("ping")); // The search has left the thread that answers queries.
        _server.Api.Searches.Release();
        Assert.Equal($"[#101, #{first}, 'N.N.', #102]", client.Answer());

        // The root refers to nothing, so the pack removes all other objects.
        Assert.Equal("nil", client.Ask("pack", (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds, true));
        Assert.False(await _server.ReadAsync(tables => tables.TryGet(Objects, first, out _)));
        Assert.EndsWith("[], 16385]]", client.Ask("copyTransactions", first, 1)); // The client continues there.
        Assert.Equal("0", client.Ask("iterator_start", first, null));
        client.Ask("iterator_next", 0);
        Assert.Equal("1", client.Ask("iterator_record_start", 0, first));
        Assert.StartsWith("[#0, ", client.Ask("iterator_record_next", 1), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("iterator_record_next", 1));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_cache_check_ends_when_transactions_have_written_the_same_objects_too_often()
    {
        using var client = new TestClient(_server, "t1");
        var objects = Enumerable.Range(1, 10).Select(static oid => (ulong)oid).ToList();
        List<ulong> tids = [0];
        for (var number = 1; number <= 6; number++)
        {
            tids.Add(client.Commit(number, [.. objects.Select(oid => (oid, tids[^1], "x"))]));
        }
        Assert.Null(await _server.ReadAsync(static tables => tables.WrittenSince(0, most: 10)));
        Assert.Equal(objects, await _server.ReadAsync(tables => tables.WrittenSince(tids[1], most: 10)));
    }
}

namespace Synod.Api.Zeo.Tests;

/// <summary>
/// A server that refuses long writes. <see cref="WorstRequestTests"/> commits more objects on another one.
/// </summary>
[Trait("Category", "Slow")]
public sealed class LongWriteTests : IAsyncLifetime
{
    private const int Objects = 12_000;
    private const int Bytes = 16 << 20;

    private readonly ServerUnderTest _server = new() { Databases = 1, RefusesLongWrites = true };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    [Checklist("30")]
    public void Stores_undos_and_copies_count_their_objects()
    {
        using var client = new TestClient(_server, "t1");
        client.Store(1, NewObjects(Objects + 1));
        AssertRefused(client, 1, $"{Objects} objects");
        var tid = client.Commit(2, NewObjects(Objects));

        client.Store(3, (Objects + 1, 0, "x"));
        client.Tell("undoa", NewestUndoId(client), 3);
        AssertRefused(client, 3, $"{Objects} objects");

        object?[] record = [1UL, TestClient.Bytes("x"), null];
        object?[] copied = [tid + 1, " ", "me", "test", null, Enumerable.Repeat(record, Objects + 1).ToArray()];
        Assert.Contains(
            "--refuse-long-writes", client.Ask("restoreTransactions", tid, new[] { copied }), StringComparison.Ordinal);
        Assert.Equal($"#{tid}", client.Ask("lastTransaction"));
    }

    [Fact]
    [Checklist("30")]
    public void Stores_and_undos_count_their_bytes()
    {
        using var client = new TestClient(_server, "t1");
        var half = new string('x', Bytes / 2);
        var tid = client.Commit(1, (1, 0, half));
        client.Commit(2, (1, tid, "short"));
        client.Store(3, (2, 0, half));
        client.Tell("undoa", NewestUndoId(client), 3);
        AssertRefused(client, 3, $"{Bytes} bytes");
    }

    private static (ulong, ulong, string)[] NewObjects(int count) =>
        [.. Enumerable.Range(1, count).Select(static oid => ((ulong)oid, 0UL, "x"))];

    private static byte[] NewestUndoId(TestClient client) =>
        TestClient.Bytes(client.Ask("undoLog", 0, 1).Split("id: '")[1].Split('\'')[0]);

    private static void AssertRefused(TestClient client, int transaction, string limit)
    {
        Assert.Matches($"StorageTransactionError.*more than {limit}", client.Ask("vote", transaction));
        client.Ask("tpc_abort", transaction);
    }
}

using Synod.Node.Limits;

namespace Synod.Api.Zeo.Tests;

/// <summary>A server refuses what its memory cannot hold, even if no other client needs memory.</summary>
public sealed class SmallMemoryTests : IAsyncLifetime
{
    private const int MemoryBytes = 12 << 20;

    private readonly ServerUnderTest _server =
        new() { Databases = 1, Memory = new(MemoryBytes, new MemoryLedger(MemoryBytes)) };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public void A_record_above_a_twelfth_of_the_memory_is_refused()
    {
        using var client = new TestClient(_server, "t1");
        client.Commit(1, (1, 0, new string('x', 1_000_000)));
        client.Store(2, (2, 0, new string('x', 1_100_000)));
        Assert.Contains("exceeds the limit of 1048576", client.Ask("vote", 2), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_transaction_above_half_of_the_memory_is_refused()
    {
        using var client = new TestClient(_server, "t1");
        client.Commit(1, [.. Enumerable.Range(1, 12_000).Select(static oid => ((ulong)oid, 0UL, "x"))]);
        client.Store(2, [.. Enumerable.Range(20_000, 13_000).Select(static oid => ((ulong)oid, 0UL, "x"))]);
        Assert.Contains("too many objects for the memory", client.Ask("vote", 2), StringComparison.Ordinal);
    }
}

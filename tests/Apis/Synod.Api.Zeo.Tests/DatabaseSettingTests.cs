using Synod.Api.Zeo.Databases;

namespace Synod.Api.Zeo.Tests;

public sealed class DatabaseSettingTests : IAsyncLifetime
{
    private const string ReadOnly = "t1";
    private const string Impatient = "t2";
    private const string ReadOnlyError = "error [ZODB.POSException.ReadOnlyError, []]";

    private readonly ServerUnderTest _server = new()
    {
        Databases = 2,
        Create = static name => new ZeoDatabase(name)
        {
            IsReadOnly = name == ReadOnly,
            TransactionTimeout = TimeSpan.FromSeconds(2), // Longer than a vote on a busy machine.
        },
    };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public void A_read_only_database_serves_a_client_that_falls_back_to_reading()
    {
        using var client = new TestClient(_server);
        client.Write("M5"u8);
        Assert.Equal(ReadOnlyError, client.Ask("register", ReadOnly, false));
        Assert.Equal("#0", client.Ask("register", ReadOnly, true));
        Assert.Equal(ReadOnlyError, client.Ask("new_oids"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_client_that_stops_after_its_vote_loses_its_transaction_after_the_chosen_time()
    {
        using TestClient stopped = new(_server, Impatient), waiting = new(_server, Impatient);
        stopped.Store(1, (5, 0, "a"));
        Assert.Equal("[]", stopped.Ask("vote", 1));
        waiting.Store(1, (5, 0, "b"));
        Assert.Equal("[]", waiting.Ask("vote", 1));
        stopped.ReadToEnd();
    }

    /// <summary>The held thread stands for the commit of millions of objects.</summary>
    [Fact]
    [Trait("Category", "Long")]
    [Checklist("30")]
    public async Task A_long_command_does_not_count_as_the_time_of_another_transaction()
    {
        var timeout = TimeSpan.FromSeconds(6);
        var server = new ServerUnderTest
        {
            Databases = 1,
            Create = name => new ZeoDatabase(name) { TransactionTimeout = timeout },
        };
        await server.InitializeAsync();
        try
        {
            using var client = new TestClient(server, "t1");
            client.Store(1, (5, 0, "a"));
            Assert.Equal("[]", client.Ask("vote", 1));
            foreach (var hold in new[] { timeout / 6, timeout, timeout / 60 })
            {
                server.HoldQueries(Task.Delay(hold));
                await server.ReadAsync(static _ => true);
            }
            Assert.StartsWith("#", client.Ask("tpc_finish", 1), StringComparison.Ordinal);
        }
        finally
        {
            await server.DisposeAsync();
        }
    }
}

using System.Text;

namespace Synod.Api.Zeo.Tests;

/// <summary>The root of the first database does not reach its object 5. The second database can refer to it.</summary>
public sealed class MultiDatabaseTests : IAsyncLifetime
{
    private const string Oid = "C\b\0\0\0\0\0\0\0\u0005";
    private const string Database = "X\u0004\0\0\0main";

    // The forms of ZODB.serialize: ['m', (database, oid, class)], ['n', (database, oid)] and ['w', (oid, database)].
    private const string WithClass = $"N.]q\u0001(X\u0001\0\0\0mq\u0002{Database}{Oid}ca\nB\n\u0087eQ.";
    private const string WithoutClass = $"N.]U\u0001na({Database}{Oid}taQ.";
    private const string Weak = $"N.](X\u0001\0\0\0w{Oid}{Database}\u0086eQ.";
    private const string PlainList = $"N.](X\u0001\0\0\0m{Database}{Oid}\u0086e.";

    private readonly ServerUnderTest _server = new() { Databases = 2 };

    public ValueTask InitializeAsync() => _server.InitializeAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(WithClass, true)]
    [InlineData(WithoutClass, true)]
    [InlineData(".e encrypted", true)]
    [InlineData(Weak, false)]
    [InlineData(PlainList, false)]
    public void A_pack_keeps_an_object_if_another_database_can_refer_to_it(string record, bool isKept)
    {
        using TestClient first = new(_server, "t1"), second = new(_server, "t2");
        Vote(second, record);
        second.Ask("tpc_finish", 1);
        Assert.Equal(isKept, SurvivesPack(first));
    }

    /// <summary>A transaction that moves an object finishes in one database after the other.</summary>
    [Fact]
    public void A_reference_counts_from_its_vote()
    {
        using TestClient first = new(_server, "t1"), second = new(_server, "t2");
        Vote(second, WithClass);
        Assert.True(SurvivesPack(first));
    }

    [Fact]
    public void A_reference_in_an_old_revision_counts()
    {
        using TestClient first = new(_server, "t1"), second = new(_server, "t2");
        Vote(second, WithClass);
        second.Commit(2, (0, TestClient.IdOf(second.Ask("tpc_finish", 1)), "N.N."));
        Assert.True(SurvivesPack(first));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_reference_counts_although_this_member_does_not_serve_its_database()
    {
        using (var second = new TestClient(_server, "t2"))
        {
            Vote(second, WithClass);
            second.Ask("tpc_finish", 1);
        }
        await _server.RestartAsync(served: 1);
        using var first = new TestClient(_server, "t1");
        Assert.True(SurvivesPack(first));
    }

    private static void Vote(TestClient client, string root)
    {
        client.Store(1);
        client.Tell("storea", 0UL, 0UL, Encoding.Latin1.GetBytes(root), 1);
        Assert.Equal("[]", client.Ask("vote", 1));
    }

    private static bool SurvivesPack(TestClient client)
    {
        var tid = client.Commit(1, (0, 0, "N.N."), (5, 0, "N.N."));
        Assert.Equal("nil", client.Ask("pack", (DateTime.UtcNow.AddDays(1) - DateTime.UnixEpoch).TotalSeconds, true));
        Assert.Equal("[]", client.Ask("undoLog", 0, 10));
        return client.Ask("loadBefore", 5UL, tid + 1).StartsWith("['N.N.'", StringComparison.Ordinal);
    }
}

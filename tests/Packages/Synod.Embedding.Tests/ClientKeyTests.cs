using System.Globalization;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Keys, through clients of a whole cluster.</summary>
public sealed class ClientKeyTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    private IKeys Keys => _cluster.Client.Keys;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_key_is_written_only_over_the_value_that_was_read()
    {
        Assert.IsType<Done>(await Keys.CompareAndSetAsync("stock", 0, "5"));
        var read = (await Keys.GetAsync("stock"))!;
        Assert.IsType<Done>(await Keys.CompareAndSetAsync("stock", read.Revision, "4"));
        var conflict = Assert.IsType<NotDone>(await Keys.CompareAndSetAsync("stock", read.Revision, "3"));
        Assert.Equal("4", Assert.Single(conflict.Current).Value.ToString());
        Assert.Throws<SynodException>(() => conflict.EnsureDone());
    }

    [Fact]
    public async Task Long_values_pass_without_a_connection()
    {
        var value = new byte[1 << 20];
        Random.Shared.NextBytes(value);
        (await Keys.PutAsync("long", value, Waiting.Deadline)).EnsureDone();
        Assert.Equal(value, (await Keys.GetAsync("long", Waiting.Deadline))!.Value.Bytes.ToArray());
        await Failing.RefusedAsync(Keys.PutAsync("longer", new byte[1 << 21], Waiting.Deadline));
    }

    [Fact]
    public async Task A_transaction_changes_everything_or_nothing()
    {
        var move = new KeyTransaction().IfValue("from", "1").IfMissing("to").Delete("from").Put("to", "1");
        Assert.IsType<NotDone>(await Keys.CommitAsync(move));
        Assert.Null(await Keys.GetAsync("to"));
        (await Keys.PutAsync("from", "1")).EnsureDone();
        var done = (await Keys.CommitAsync(move)).EnsureDone();
        Assert.Null(await Keys.GetAsync("from"));
        Assert.Equal(done.Revision, (await Keys.GetAsync("to"))!.Revision);
    }

    [Fact]
    public async Task A_range_is_read_at_one_revision_and_in_order()
    {
        foreach (var key in new[] { "a/2", "a/1", "b", "a/10" })
        {
            (await Keys.PutAsync(key, key)).EnsureDone();
        }
        var found = await Keys.ListAsync(KeyRange.Prefix("a/"));
        Assert.Equal(["a/1", "a/10", "a/2"], found.Entries.Select(entry => entry.Key));
        (await Keys.DeleteAsync(KeyRange.Between("a/1", "a/2"))).EnsureDone();
        Assert.Equal(["a/2", "b"], (await Keys.ListAsync(KeyRange.All)).Entries.Select(entry => entry.Key));
    }

    [Fact]
    public async Task A_watch_continues_at_other_servers_without_gap_or_repetition()
    {
        const int Changes = 60;
        var seen = new List<int>();
        var watching = Task.Run(async () =>
        {
            await foreach (var change in Keys.WatchAsync("counter", 1, Waiting.Deadline))
            {
                seen.Add(int.Parse(change.Entry!.Value.ToString(), CultureInfo.InvariantCulture));
                if (seen.Count == Changes)
                {
                    return;
                }
            }
        });
        for (var i = 0; i < Changes; i++)
        {
            if (i % 15 == 10)
            {
                await _cluster.RestartAsync(i / 15 % 3);
            }
            (await Keys.PutAsync("counter", i.ToString(CultureInfo.InvariantCulture))).EnsureDone();
        }
        await watching;
        Assert.Equal(Enumerable.Range(0, Changes), seen);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Without_a_majority_a_change_is_not_reported_as_done()
    {
        await using var cluster = await SynodTestCluster.StartAsync(
            configure: static options => options.RequestTimeout = TimeSpan.FromSeconds(1));
        (await cluster.Client.Keys.PutAsync("key", "1")).EnsureDone();
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        await Assert.ThrowsAsync<SynodException>(() => cluster.Nodes[0].Keys.PutAsync("key", "2"));
        var error = await Assert.ThrowsAsync<SynodException>(() => cluster.Nodes[0].Keys.GetAsync("key"));
        Assert.False(error.IsOutcomeUnknown);
        Assert.Contains(
            "n2 (http://127.0.0.1:2), n3 (http://127.0.0.1:3) cannot be reached", error.Message,
            StringComparison.Ordinal);
    }
}

using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>No change holds up the apply actor, however many watchers it has. The tests count events.</summary>
public sealed class ManyWatchersTests
{
    private readonly StoreDriver _driver = new();
    private readonly WatchHub _hub;

    public ManyWatchersTests() => _hub = new WatchHub(new WatchLimits(), _driver.Store);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(20_000, 1, 1, 8_000)]
    [InlineData(200, 5_000, 1, 2 * WatchHub.StepsPerTurnMax)]
    [InlineData(2_000, 1, 400, 2 * WatchHub.StepsPerTurnMax)]
    [Checklist("30")]
    public void Every_watcher_gets_every_event_in_turns_of_limited_work(
        int watchers, int keys, int revisions, int eventsPerTurnMax)
    {
        var all = Enumerable.Range(0, watchers)
            .Select(i => Add(keys == 1 && i % 2 == 0 ? WatchRange.Single(StoreDriver.Bytes("k0")) : From("k")))
            .ToList();
        for (var i = 0; i < revisions; i++)
        {
            _driver.Put([.. Enumerable.Range(0, keys).Select(static key => $"k{key}")]);
        }
        for (var hasMore = true; hasMore;)
        {
            var before = _hub.EventsGiven;
            hasMore = _hub.Turn(_driver.Store, new Instant(1));
            Assert.InRange(_hub.EventsGiven - before, 0, eventsPerTurnMax);
        }
        var expected = _driver.Expected(From("k"), 0);
        Assert.All(all, watcher => Assert.True(expected.SequenceEqual(watcher.Sent)));
    }

    [Fact]
    public void A_large_revision_reaches_the_watchers_of_single_keys_at_once()
    {
        string[] keys = [.. Enumerable.Range(0, 5_000).Select(static key => $"k{key}")];
        var all = Enumerable.Range(0, 1_000).Select(_ => Add(WatchRange.Single(StoreDriver.Bytes("k0")))).ToList();
        _driver.Put(keys);
        Assert.False(_hub.Turn(_driver.Store, new Instant(1)));
        Assert.All(all, static watcher => Assert.Equal(["2+k0"], watcher.Sent));
    }

    private static WatchRange From(string key) => WatchRange.From(StoreDriver.Bytes(key));

    private RecordingWatcher Add(WatchRange range)
    {
        var watcher = new RecordingWatcher(new RecordingStream(), range, 0);
        _hub.Add(watcher, _driver.Store);
        return watcher;
    }
}

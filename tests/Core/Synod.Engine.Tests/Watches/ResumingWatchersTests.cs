using Synod.KeyValue.Watches;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>A watcher of few keys skips the events of other keys. A turn has limited work, so turns count it.</summary>
public sealed class ResumingWatchersTests
{
    private readonly StoreDriver _driver = new();

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void Ten_times_the_events_of_other_keys_take_no_further_turn(bool watchesPrefixes)
    {
        var ranges = Enumerable.Range(0, 200)
            .Select(i => watchesPrefixes ? Prefix($"{i}") : WatchRange.Single(StoreDriver.Bytes($"{i}/a"))).ToList();
        for (var i = 0; i < ranges.Count; i++)
        {
            _driver.Put($"{i}/a", $"{i}/b");
        }
        PutOthers(1_000);
        var turns = TurnsToResume(ranges, from: 1);

        PutOthers(9_000);

        Assert.Equal(turns, TurnsToResume(ranges, from: 1));
    }

    [Fact]
    public void A_watcher_from_the_compacted_revision_gets_its_deletion()
    {
        _driver.Put("own/a");
        _driver.Delete("own/", "own0");
        var deletion = _driver.Store.CurrentRevision;
        PutOthers(10_000);
        _driver.Put("own/b");
        _driver.Compact(deletion);

        Assert.Equal(1, TurnsToResume([Prefix("own")], from: deletion));
    }

    [Fact]
    public void A_watcher_skips_again_after_a_burst_of_its_own_events()
    {
        for (var i = 0; i < 600; i++)
        {
            _driver.Put("own/a");
        }
        PutOthers(6_000);
        var turns = TurnsToResume([Prefix("own")], from: 1);

        PutOthers(20_000);

        Assert.Equal(turns, TurnsToResume([Prefix("own")], from: 1));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Skipping_loses_nothing_beside_deletions_compactions_and_slow_clients(int seed)
    {
        var random = new Random(seed);
        var hub = new WatchHub(new WatchLimits { EventsPerTurnMax = 200, EventsPerShareMax = 4 }, _driver.Store);
        List<RecordingWatcher> watchers = [];
        for (var step = 1; step <= 3_000; step++)
        {
            var folder = $"{random.Next(30)}";
            var oldest = Math.Max(1, _driver.Store.CompactedRevision);
            switch (random.Next(20))
            {
                case 0:
                    _driver.Delete($"{folder}/", $"{folder}0");
                    break;
                case 1:
                    var from = random.NextInt64(oldest, _driver.Store.CurrentRevision + 1);
                    watchers.Add(new(new RecordingStream(), Prefix(folder), from) { Room = random.Next(8) });
                    hub.Add(watchers[^1], _driver.Store);
                    break;
                case 2 when watchers.Count > 0:
                    watchers[random.Next(watchers.Count)].Room = random.Next(50);
                    break;
                case 3:
                    hub.Turn(_driver.Store, new Instant(1));
                    break;
                default:
                    _driver.Put($"{folder}/a{random.Next(20)}", $"{random.Next(30)}/b", $"{folder}/c");
                    break;
            }
            if (step % 1_100 == 0)
            {
                _driver.Compact(oldest + 200);
            }
        }
        watchers.ForEach(static watcher => watcher.Room = int.MaxValue);
        Settle(hub);

        Assert.Contains(watchers, static watcher => watcher.Ended == WatchEnding.Compacted);
        Assert.Contains(watchers, static watcher => watcher.Ended is null);
        foreach (var watcher in watchers)
        {
            var expected = _driver.Expected(watcher.Range, watcher.StartRevision);
            Assert.Equal(watcher.Ended is null ? expected : expected.Take(watcher.Sent.Count), watcher.Sent);
        }
    }

    private static WatchRange Prefix(string folder) =>
        WatchRange.Below(StoreDriver.Bytes($"{folder}/"), StoreDriver.Bytes($"{folder}0"));

    private void PutOthers(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _driver.Put($"other{i}");
        }
    }

    private int TurnsToResume(List<WatchRange> ranges, long from)
    {
        var hub = new WatchHub(new WatchLimits(), _driver.Store);
        var watchers = ranges.ConvertAll(range => new RecordingWatcher(new RecordingStream(), range, from));
        watchers.ForEach(watcher => hub.Add(watcher, _driver.Store));
        var turns = Settle(hub);
        Assert.All(watchers, watcher => Assert.Equal(_driver.Expected(watcher.Range, from), watcher.Sent));
        return turns;
    }

    private int Settle(WatchHub hub)
    {
        var turns = 1;
        while (hub.Turn(_driver.Store, new Instant(1)))
        {
            turns++;
        }
        Assert.Equal(0, hub.WatchersBehind);
        return turns;
    }
}

using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Node 3 is far from the others, and forwards its changes of a key that they keep changing.</summary>
public sealed class LateChangeTests
{
    private const int Distance = 40;
    private const int RoundTrip = 2 * Distance;

    private readonly TestCluster _cluster = new();

    public LateChangeTests()
    {
        _cluster.Network.PlaceAt(0, 0, Distance);
        _cluster.Pass(RoundTrip); // The standings arrive.
        var first = _cluster.Begin(3, "a", "set x");
        while (!first.HasEnded || _cluster[3].Counters.Forwarded == 0)
        {
            first = first.HasEnded ? _cluster.Begin(3, "a", "set x") : first;
            _cluster.Change(1, "a", "set x");
        }

        _cluster.Change(1, "a", "set x");
        _cluster.Pass(RoundTrip);
    }

    /// <summary>The change waits behind an earlier one until half a round trip of its time is left.</summary>
    [Fact]
    public void A_change_is_refused_if_the_answer_of_the_owner_would_be_too_late()
    {
        _cluster.StalledDisks.UnionWith([1, 2]);
        var earlier = _cluster.Begin(3, "a", "set earlier");
        _cluster.Step();
        var late = Begin("set late", patience: 6 * RoundTrip);
        _cluster.Pass(5 * RoundTrip);
        _cluster.StalledDisks.Clear();

        _cluster.Run(() => earlier.HasEnded && late.HasEnded);

        Assert.Equal((RegisterFailure.TooManyRequests, "earlier"), (late.Failure, _cluster.Read(1, "a")));
    }

    /// <summary>The estimate is two round trips. On a slow link, it would otherwise refuse every change.</summary>
    [Fact]
    public void A_change_that_has_not_waited_is_forwarded_although_its_time_is_short()
    {
        var change = Begin("set prompt", patience: 3 * RoundTrip / 2);

        _cluster.Run(() => change.HasEnded);

        Assert.Equal("prompt", change.Outcome);
    }

    private TestChange Begin(string text, int patience)
    {
        var change = new TestChange("a", text) { Patience = TimeSpan.FromMilliseconds(patience) };
        _cluster[3].Submit(change);
        return change;
    }
}

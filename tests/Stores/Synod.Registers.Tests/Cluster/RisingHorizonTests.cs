using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>While one voter is away, the horizons rise again and again. The others still learn each outcome.</summary>
[Trait("Category", "Slow")]
public sealed class RisingHorizonTests
{
    private const int Writes = 200;

    private static readonly RegisterOptions Options = new()
    {
        RemoveAfter = TimeSpan.FromMilliseconds(1600),
        CatchUpEvery = TimeSpan.FromHours(1),
    };

    private readonly TestCluster _cluster = new(3, Options);

    /// <summary>Only n2 has too many tombstones. It draws the horizons, and can use more rounds than n1.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 10)]
    [InlineData(true, 0)]
    [InlineData(true, 10)]
    public void A_rise_leaves_no_change_of_a_present_voter_in_doubt(bool exists, int peerChangesPerWrite)
    {
        _cluster.OwnOptions[2] = Options with { WaitingTombstonesMax = 1 };
        _cluster.Kill(2);
        _cluster.Restart(2);
        _cluster.Change(2, "first", "set a");
        var keys = Enumerable.Range(0, Writes).Select(static i => $"key{i}").ToList();
        foreach (var key in exists ? keys.Concat(keys) : [])
        {
            _cluster.Change(1, key, "append a"); // The second change leaves a prepared ballot.
        }
        _cluster.Network.Isolate(new NodeId(3), silently: true); // So the others still send conditional Accepts.
        _cluster.Network.Delay = static () => 20;
        List<TestChange> changes = [];

        foreach (var key in keys)
        {
            changes.Add(_cluster.Begin(1, key, "append b"));
            _cluster.Pass(150);
            if (peerChangesPerWrite > 0 || changes.Count % 4 == 1)
            {
                for (var i = 0; i <= peerChangesPerWrite; i++)
                {
                    _cluster.Begin(2, $"short-{key}-{i}", "set a");
                    _cluster.Begin(2, $"short-{key}-{i}", "delete");
                }
            }
            _cluster.Pass(237); // A pass is quick only while few registers change.
        }
        _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));

        Assert.True(_cluster[1].HasStoredHorizons);
        Assert.Equal(0, changes.Count(static change => change.Failure is not null));
        Assert.All(keys, key => Assert.Equal(exists ? "aab" : "b", _cluster.Read(2, key)));
    }
}

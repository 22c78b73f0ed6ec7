using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using static Synod.Engine.Tests.Values.FiledCluster;

namespace Synod.Engine.Tests.Values;

/// <summary>Damage that a peer's snapshot does not need must not delay that peer.</summary>
public sealed class RepairDuringFetchTests
{
    private const int Behind = 2;
    private const int Missed = 1000;

    /// <summary>A fetch takes about a minute, and the decrees after it come from the journal.</summary>
    private readonly FiledCluster _cluster = new(static options => options with
    {
        Snapshots = options.Snapshots with { PieceBytes = 128 },
        Replica = options.Replica with { LogTailSlotsMax = 8 },
    });

    /// <summary>Two new snapshots would trim the decrees that follow the one that the peer fetches.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Repairs_of_values_that_were_sent_cause_no_second_fetch()
    {
        _cluster.Kill(Behind);
        _cluster.Pass(TimeSpan.FromSeconds(3));
        for (var key = Missed; key < Missed + Keys; key++)
        {
            _cluster.Put(0, key, ValueOf(key));
        }

        _cluster.Start(Behind);
        _cluster.Pass(TimeSpan.FromSeconds(20));
        var source = (int)Assert.Single(Fetches).Peer.Number - 1;
        foreach (var key in (int[])[0, 30])
        {
            _cluster.Put(source, Missed, [1]);
            Repair(source, key);
            _cluster.Pass(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(0, _cluster[Behind].Node.Snapshots!.Received);
        _cluster.Kill(1 - source); // Otherwise its journal could have the decrees.
        _cluster.Pass(TimeSpan.FromSeconds(3));
        _cluster.AssertEqualStores();
        Assert.Single(Fetches);
    }

    private List<SnapshotNotice> Fetches =>
        _cluster[Behind].Observer.Snapshots.FindAll(static notice => notice.Kind == SnapshotNoticeKind.Fetching);

    private void Repair(int node, int key)
    {
        _cluster.Rot(node, key);
        Assert.Equal(Failure.ValueDamaged, _cluster.Get(node, key).Failure);
        Assert.Equal(ValueOf(key), _cluster.GetRepaired(node, key));
    }
}

using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using static Synod.Engine.Tests.Values.FiledCluster;

namespace Synod.Engine.Tests.Values;

/// <summary>A member fetches a snapshot while its source has a damaged value, restarts, or stays down.</summary>
[Trait("Category", "Slow")]
public sealed class SnapshotFetchTests
{
    private const int Behind = 2;
    private const int Missed = 1000;

    private static readonly int[] Sources = [0, 1];

    private readonly FiledCluster _cluster =
        new(static options => options with { Snapshots = options.Snapshots with { PieceBytes = 2048 } });

    public SnapshotFetchTests()
    {
        _cluster.Kill(Behind);
        _cluster.Pass(TimeSpan.FromSeconds(3));
        for (var key = Missed; key < Missed + Keys; key++)
        {
            _cluster.Put(0, key, ValueOf(key));
        }
    }

    [Fact]
    public void Damage_that_a_fetch_finds_ends_no_second_fetch()
    {
        Array.ForEach(Sources, source => _cluster.Rot(source, key: source));

        _cluster.Start(Behind);
        CatchUp();

        var failedSources = Notices(SnapshotNoticeKind.FetchEnded).ConvertAll(static notice => notice.Peer);
        Assert.NotEmpty(failedSources);
        Assert.Distinct(failedSources);
    }

    /// <summary>No decree follows the first repair, so the second one replaces a snapshot of the same slot.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Damage_that_was_repaired_ends_no_fetch(int repairs)
    {
        for (var key = 0; key < repairs * Sources.Length; key++)
        {
            var source = Sources[key % Sources.Length];
            _cluster.Rot(source, 50 * key); // Each value is in another file.
            Assert.Equal(Failure.ValueDamaged, _cluster.Get(source, 50 * key).Failure);
            _cluster.Pass(TimeSpan.FromSeconds(3));
        }

        _cluster.Start(Behind);
        CatchUp();

        Assert.Empty(Notices(SnapshotNoticeKind.FetchEnded));
    }

    /// <summary>The only sound copy is in the source's journal, from where it returns through the member.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_older_snapshot_is_offered_if_only_the_newer_one_names_the_damage(bool isFoundByRead)
    {
        const int BetweenSnapshots = Missed + 150;
        _cluster.Kill(1);
        _cluster.Rot(0, BetweenSnapshots);
        if (isFoundByRead)
        {
            Assert.Equal(Failure.ValueDamaged, _cluster.Get(0, BetweenSnapshots).Failure);
            _cluster.Pass(TimeSpan.FromSeconds(3));
        }

        _cluster.Start(Behind);
        CatchUp();

        Assert.Equal(ValueOf(BetweenSnapshots), _cluster.GetRepaired(0, BetweenSnapshots));
    }

    [Fact]
    public void A_fetch_continues_after_a_restart_of_its_source()
    {
        var source = KillSourceDuringFetch();
        _cluster.Pass(TimeSpan.FromMilliseconds(500));
        _cluster.Start(source);

        CatchUp();

        Assert.Single(Notices(SnapshotNoticeKind.Fetching));
    }

    [Fact]
    public void Another_peer_replaces_a_source_that_stays_away()
    {
        KillSourceDuringFetch();

        CatchUp();

        Assert.Single(Notices(SnapshotNoticeKind.FetchEnded));
    }

    [Fact]
    public void A_member_that_the_quorum_needs_waits_only_briefly_for_its_source()
    {
        KillSourceDuringFetch(afterSeconds: 4);

        _cluster.Pass(TimeSpan.FromSeconds(3));

        Assert.Single(Notices(SnapshotNoticeKind.FetchEnded));
    }

    private int KillSourceDuringFetch(int afterSeconds = 2)
    {
        _cluster.Start(Behind);
        _cluster.RunUntil("the fetch begins", () => Notices(SnapshotNoticeKind.Fetching).Count > 0);
        _cluster.Pass(TimeSpan.FromSeconds(afterSeconds));
        Assert.Empty(Notices(SnapshotNoticeKind.Installed));
        var source = (int)Notices(SnapshotNoticeKind.Fetching)[0].Peer.Number - 1;
        _cluster.Kill(source);
        return source;
    }

    private void CatchUp()
    {
        _cluster.RunUntil("the member has all keys", () => _cluster[Behind].Node.State.Store.KeyCount == 2 * Keys);
        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(ValueOf(key), _cluster.Get(Behind, key).Value));
    }

    private List<SnapshotNotice> Notices(SnapshotNoticeKind kind) =>
        _cluster[Behind].Observer.Snapshots.FindAll(notice => notice.Kind == kind);
}

using Synod.Contracts;

namespace Synod.KeyValue.Tests;

/// <summary>The last writes of a recovered member may have the revisions of other writes, which are lost.</summary>
public sealed class RecoveredRevisionTests
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData(1000)]
    [InlineData(5_000_000_000)]
    public void Uncertain_writes_keep_their_effect_and_order_under_higher_revisions(long count)
    {
        _store.Run(new Put("certain", "a"));
        _store.Run(new Put("changed", "a"));
        _store.Run(new Put("deleted", "a"));
        _store.Run(new Grant(7, 60));
        var certain = _store.Store.CurrentRevision;
        _store.Run(new Put("changed", "b"));
        _store.Run(new Put("created", "a", Lease: 7));
        _store.Run(new Put("created", "b", Lease: 7));
        _store.Run(new Delete("deleted"));

        var recovered = Recover(certain, count);

        Assert.Equal(
            $"range [{TestStore.Line("certain", "a", 2, 2, 1, 0)}{TestStore.Line("changed", "b", 3, count + 5, 2, 0)}"
            + $"{TestStore.Line("created", "b", count + 6, count + 7, 2, 7)}] count 3 more False @{count + 8}",
            recovered.Read(new Get("\0", "\0")));
    }

    /// <summary>Otherwise the second candidate would find no key below the revision that it knows.</summary>
    [Fact]
    public void A_session_ends_if_it_has_queued_for_a_lock_in_an_uncertain_write()
    {
        Array.ForEach([0x1a, 0x2b, 0x3c], lease => _store.Run(new Grant(lease, 60)));
        _store.Run(new Put("other/1a", "", Lease: 0x1a));
        var certain = _store.Store.CurrentRevision;
        _store.Run(new Put("other/1a", "proclaimed", Lease: 0x1a));
        _store.Run(new Put("lock/2b", "", Lease: 0x2b));
        _store.Run(new Put("lock/3c", "", Lease: 0x3c));

        var recovered = Recover(certain, 1000);

        Assert.Equal(("other/1a", 1), (recovered.Keys(), recovered.Store.LeaseCount));
    }

    private TestStore Recover(long certain, long count)
    {
        ((INumberedState)_store.Store).MoveNumbers(certain, count);
        return new TestStore(SnapshotTests.Install(_store.Store.OpenCursor(), sliceBytes: 64, static () => { }));
    }
}

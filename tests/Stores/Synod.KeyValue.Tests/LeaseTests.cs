using System.Buffers;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Tests;

/// <summary>Lease commands, with the behaviour of etcd.</summary>
public class LeaseTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void A_put_with_a_lease_that_does_not_exist_is_refused_and_changes_nothing()
    {
        Assert.Equal("error LeaseNotFound @1", _store.Answer(new Put("a", "1", 7)));
        Assert.Equal("error LeaseNotFound @1", _store.Answer(new Txn(new Put("b"), new Put("a", "1", 7))));
        Assert.Equal("", _store.Keys());
    }

    [Fact]
    public void A_grant_takes_no_revision_and_gives_at_least_the_minimum_time()
    {
        Assert.Equal("granted 7 2 @1", _store.Answer(new Grant(7, 0)));
        Assert.Equal("granted 8 10 @1", _store.Answer(new Grant(8, 10)));
        Assert.Equal("granted 9 9000000000 @1", _store.Answer(new Grant(9, LeaseLimits.TtlSecondsMax)));
        Assert.Equal("error LeaseTtlTooLarge @1", _store.Answer(new Grant(10, LeaseLimits.TtlSecondsMax + 1)));
        Assert.Equal("error LeaseExists @1", _store.Answer(new Grant(7, 5)));
    }

    [Fact]
    public void A_revoke_deletes_all_keys_in_key_order_at_one_revision()
    {
        _store.Run(new Grant(7, 10));
        _store.Run(new Put("b", "", 7));
        _store.Run(new Put("c", "", 7));
        _store.Run(new Put("a", "", 7));
        _store.Run(new Put("other"));
        Assert.Equal("revoked @6", _store.Answer(new Revoke(7)));
        Assert.Equal("other", _store.Keys());
        Assert.Equal(
            ["DELETE <a= c0 m6 v0 l0>", "DELETE <b= c0 m6 v0 l0>", "DELETE <c= c0 m6 v0 l0>"],
            _store.Events(6).Split('\n').Select(line => line[..line.IndexOf(" was", StringComparison.Ordinal)]));
        Assert.Equal("error LeaseNotFound @6", _store.Answer(new Revoke(7)));
    }

    [Fact]
    public void A_revoke_without_keys_takes_no_revision()
    {
        _store.Run(new Grant(7, 10));
        Assert.Equal("revoked @1", _store.Answer(new Revoke(7)));
    }

    [Fact]
    public void A_put_without_a_lease_detaches_the_key_unless_it_keeps_the_lease()
    {
        _store.Run(new Grant(7, 10));
        _store.Run(new Grant(8, 10));
        _store.Run(new Put("detached", "", 7));
        _store.Run(new Put("detached"));
        _store.Run(new Put("kept", "", 7));
        _store.Run(new Put("kept", "new", KeepLease: true));
        _store.Run(new Put("moved", "", 7));
        _store.Run(new Put("moved", "", 8));
        _store.Run(new Put("deleted", "", 7));
        _store.Run(new Delete("deleted"));
        _store.Run(new Put("deleted"));
        Assert.Equal("7 10 [kept]\n8 10 [moved]", _store.Leases());
        _store.Run(new Revoke(7));
        Assert.Equal("deleted detached moved", _store.Keys());
    }

    [Fact]
    public void A_transaction_attaches_and_detaches_like_single_puts()
    {
        _store.Run(new Grant(7, 10));
        _store.Run(new Put("a", "", 7));
        _store.Run(new Txn(new Put("b", "", 7), new Put("a"), new Put("c", "", 7)));
        Assert.Equal("7 10 [b c]", _store.Leases());
    }

    [Fact]
    public void Each_lease_expires_at_its_own_revision_in_the_order_of_the_command()
    {
        _store.Run(new Lead(3));
        _store.Run(new Grant(8, 5));
        _store.Run(new Grant(7, 5));
        _store.Run(new Grant(1, 6));
        _store.Run(new Txn(new Put("x", "", 1), new Put("y", "", 8), new Put("z", "", 7)));
        Assert.Equal("expired 3 @5", _store.Answer(new Expire(3, 7, 404, 8, 1)));
        Assert.Equal("x", _store.Keys(revision: 4));
        Assert.Equal("x y", _store.Keys(revision: 3));
    }

    [Fact]
    public void An_expiry_of_an_earlier_leader_ends_nothing()
    {
        _store.Run(new Grant(7, 10));
        _store.Run(new Put("a", "", 7));
        _store.Run(new Lead(4));
        _store.Run(new Lead(3));
        Assert.Equal("expired 0 @2", _store.Answer(new Expire(3, 7)));
        Assert.Equal("expired 0 @2", _store.Answer(new Expire(5, 7)));
        Assert.Equal("expired 1 @3", _store.Answer(new Expire(4, 7)));
    }

    [Fact]
    public void A_command_about_a_lease_has_no_effect_on_a_later_lease_with_the_same_id()
    {
        _store.Run(new Lead(1)); // In slot 1.
        _store.Run(new Grant(7, 10));
        _store.Run(new Revoke(7));
        _store.Run(new Grant(7, 10));
        var sum = _store.Store.EffectSum;
        Assert.Equal("expired 0 @1", _store.Answer(new Expire(1, 7) { Seen = 3 }));
        _store.Run(new Checkpoint(1, 5, 7) { Seen = 3 });
        Assert.Equal(sum, _store.Store.EffectSum);
        Assert.Equal("expired 1 @1", _store.Answer(new Expire(1, 7) { Seen = 4 }));
    }

    [Fact]
    public void Every_replicated_change_of_a_lease_changes_the_effect_sum()
    {
        var last = _store.Store.EffectSum;
        foreach (var operation in new Operation[]
            { new Grant(7, 10), new Lead(1), new Checkpoint(1, 5, 7), new Checkpoint(1, 0, 7), new Expire(1, 7) })
        {
            _store.Run(operation);
            Assert.NotEqual(last, _store.Store.EffectSum);
            last = _store.Store.EffectSum;
        }
        _store.Run(new Expire(1, 7));
        Assert.Equal(last, _store.Store.EffectSum);
    }

    [Fact]
    public void Too_many_leases_in_one_command_are_refused()
    {
        var ids = new long[LeaseLimits.LeasesPerCommandMax + 1];
        Assert.Equal("error TooManyLeases @1", _store.Answer(new Expire(1, ids)));
        Assert.Equal("expired 0 @1", _store.Answer(new Expire(1, ids[1..])));
    }

    [Fact]
    public void Leases_are_restored_from_a_snapshot_and_keys_attach_to_them()
    {
        var space = new KeySpace();
        space.Leases.Add(7, 10, new Slot(33), 123);
        space.Leases.Add(long.MinValue, 20, new Slot(44), 456);
        var bytes = new ArrayBufferWriter<byte>();
        space.Leases.WriteTo(bytes);
        var restored = new KeySpace();
        Assert.True(restored.Leases.ReadFrom(bytes.WrittenSpan));
        Assert.Equal(2, restored.Leases.Count);
        Assert.Equal(123UL, restored.Leases[restored.Leases.Find(7)].Checkpoint);
        Assert.Equal(new Slot(33), restored.Leases[restored.Leases.Find(7)].GrantedIn);
        Assert.Equal(20, restored.Leases[restored.Leases.Find(long.MinValue)].TtlSeconds);
        restored.Begin();
        restored.Put("k"u8, "v"u8, 7);
        restored.Commit();
        Assert.Equal(1, restored.Leases[restored.Leases.Find(7)].Keys);
        Assert.False(restored.Leases.ReadFrom(bytes.WrittenSpan)); // The ids are already in use.
        Assert.False(new KeySpace().Leases.ReadFrom(bytes.WrittenSpan[1..]));
    }
}

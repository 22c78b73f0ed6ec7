using Synod.KeyValue.Leases;

namespace Synod.KeyValue.Tests;

public sealed class LeaseKeyTests
{
    private readonly TestStore _store = new();

    public LeaseKeyTests()
    {
        _store.Run(new Lead(1));
        _store.Run(new Grant(7, 10));
        _store.Run(new Grant(8, 10));
    }

    [Fact]
    public void The_store_counts_the_leases_that_have_expired_and_not_the_revoked_ones()
    {
        _store.Run(new Revoke(7));
        _store.Run(new Expire(1, 7, 8));

        Assert.Equal(1, _store.Store.LeasesExpired);
    }

    /// <summary>A node checks the size of such a lease before it adds a key.</summary>
    [Fact]
    public void A_lease_is_listed_as_large_only_while_it_has_many_keys()
    {
        var keys = 0;
        for (; !IsLarge(7); keys++)
        {
            Assert.True(keys <= LeaseAdmission.LargeWeight);
            _store.RunUnwatched(new Put($"{keys}".PadRight(1000), Lease: 7).ToCommand());
        }
        Assert.False(IsLarge(8));
        Assert.True(keys > 100);

        _store.Run(new Delete("0".PadRight(1000)));

        Assert.False(IsLarge(7));
    }

    private bool IsLarge(long id) => _store.Store.WeightBoundOfLease(id) > LeaseAdmission.LargeWeight;
}

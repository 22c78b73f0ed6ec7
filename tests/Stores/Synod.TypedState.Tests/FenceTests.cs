using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Tests.Histories;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

/// <summary>Each holder has checked its lock right after the creation of its fence.</summary>
public sealed class FenceTests
{
    private readonly Replica _replica = new(members: 1);
    private readonly ContractState _version;

    public FenceTests() => _version = _replica.Deploy(Version<Ledger<Entry<int>>>(), 0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_suspended_holder_commits_nothing_after_its_successor(bool hasPassedBefore)
    {
        if (hasPassedBefore)
        {
            Assert.Null(_replica.Execute(_version, FenceOf("old").Before(null)).Error);
        }
        var late = FenceOf("old").Before(Put(new Entry<int>(1)));
        var prepared = _replica.Prepare(_version, late).Transaction;

        Assert.Null(_replica.Execute(_version, FenceOf("next").Before(null)).Error);

        Assert.False(_replica.TryCommit(prepared));
        Assert.IsType<FenceMovedException>(_replica.Execute(_version, late).Error);
        Assert.Null(_replica.Load(_version));
    }

    [Fact]
    public void One_transaction_takes_several_commands_of_a_holder_but_none_of_its_predecessor()
    {
        var builder = new TransactionBuilder(_version, _replica.Rows, writer: 1, conflicts: 0);

        Assert.Null(Add("next", "a"));
        Assert.Null(Add("next", "b"));
        Assert.IsType<FenceMovedException>(Add("old", "c"));

        Assert.True(_replica.TryCommit(builder.Transaction));
        Assert.Equal(["a", "b"], _replica.Rows.Of("entries").Keys);
        Assert.True(FenceOf("next").IsPassed);

        Exception? Add(string holder, string key)
        {
            Assert.True(builder.TryAdd(FenceOf(holder).Before(Put(new Entry<int>(1), key)), out var attempt));
            return attempt.Error;
        }
    }

    private Fence FenceOf(string holder) => new("job", holder, _replica.Rows);
}

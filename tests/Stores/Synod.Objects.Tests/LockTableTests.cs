using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class LockTableTests
{
    private readonly LockTable _locks = new();

    /// <summary>Otherwise later transactions could overtake a waiting one without end.</summary>
    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public void The_first_claim_stops_later_transactions_unless_both_only_read(
        bool claimsWrite, bool writes, bool isTaken)
    {
        foreach (var place in (ulong[])[9, 5, 8])
        {
            _locks.Claim(claimsWrite ? [1] : [], claimsWrite ? [] : [1], place);
        }

        Assert.Equal(isTaken, TryTake(writes, place: 6));
        Assert.True(TryTake(writes, place: 5));
    }

    [Fact]
    public void A_writer_waits_for_the_last_reader()
    {
        Assert.True(TryTake(writes: false, place: 1) && TryTake(writes: false, place: 2));

        _locks.Free([], [1]);
        Assert.False(TryTake(writes: true, place: 3));
        _locks.Free([], [1]);

        Assert.True(TryTake(writes: true, place: 3));
        Assert.False(TryTake(writes: false, place: 4));
    }

    private bool TryTake(bool writes, ulong place) => _locks.TryTake(writes ? [1] : [], writes ? [] : [1], place);
}

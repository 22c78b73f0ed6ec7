using Synod.Objects.Transactions;

namespace Synod.Objects.Tests;

public sealed class HighestObjectTests
{
    [Theory]
    [InlineData(VotePlan.OidMax, true)]
    [InlineData(VotePlan.OidMax + 1, false)]
    public void An_object_can_have_any_number_up_to_the_limit(ulong oid, bool isGranted)
    {
        using var objects = new TestDatabase();

        var result = objects.Vote(objects.Begin(), writer => writer.Store(oid, 0, TestDatabase.Bytes("a")));

        Assert.Equal(isGranted, result is VoteGranted);
    }
}

using Synod.Contracts.Typed;
using Synod.TypedState.Tests.Histories;
using static Synod.TypedState.Tests.Ledgers;

namespace Synod.TypedState.Tests;

/// <summary>A version that cannot run must not harm the members that do.</summary>
public sealed class RefusedVersionTests
{
    private readonly Replica _replica = new(2);

    [Fact]
    public void A_refusal_does_not_try_the_rows_again_while_other_writers_yield_to_it()
    {
        var old = _replica.Deploy(Version<Ledger<Entry<int>>>(), 0, 1);
        _replica.Store(old, new Entry<int>(-1));
        var reads = 0;
        var next = Version<Ledger<Entry<long>>>(RowUpgrade.Convert(
            "Cents",
            cents =>
            {
                reads++;
                return (uint)cents!;
            },
            static cents => (int)cents!));
        var registration = _replica.RegistrationOf(0);
        var (first, _) = _replica.Prepare(next, registration.Step);
        _replica.Store(old, new Entry<int>(1), "b");
        Assert.False(_replica.TryCommit(first));
        reads = 0;

        _replica.Execute(next, registration.Step);

        Assert.Contains("entries[a]", registration.Refusal, StringComparison.Ordinal);
        Assert.Equal(0, reads);
        _replica.Store(old, new Entry<int>(1));
        Assert.Null(_replica.Start(0, next));
    }
}

using Synod.Simulator.Catalog;
using static Synod.Simulator.Tests.SampleKinds;

namespace Synod.Simulator.Tests;

public sealed class BatchTests
{
    [Fact]
    public void A_failed_seed_comes_with_the_command_that_repeats_it()
    {
        var kind = Of("sample", static seed => seed == 3 ? SeedResult.Failed("locks: two holders") : Passed());

        var batch = Batch.Run(kind, kind.Batch);

        Assert.Equal(["./test.sh --seed sample 3\n    locks: two holders"], batch.Complaints);
        Assert.Equal(3, batch.Tally.Passed);
    }

    [Fact]
    public void The_command_of_a_failure_repeats_the_length_of_its_faults()
    {
        var kind = Of("sample", static _ => SeedResult.Failed("wrong"));

        var batch = Batch.Run(kind, new SeedRange(7, 1), length: 10);

        Assert.Equal(["./test.sh --seed sample 7 --length 10\n    wrong"], batch.Complaints);
    }

    [Fact]
    public void An_exception_fails_only_its_seed()
    {
        var kind = Of("sample", static seed => seed == 2 ? throw new InvalidOperationException("a check") : Passed());

        var batch = Batch.Run(kind, kind.Batch);

        Assert.Contains(
            "InvalidOperationException: a check", Assert.Single(batch.Complaints), StringComparison.Ordinal);
        Assert.Equal(3, batch.Tally.Passed);
    }

    [Theory]
    [InlineData(1, 4, true)]
    [InlineData(100, 49, false)]
    [InlineData(100, 50, true)]
    public void The_batch_of_the_tests_and_any_large_one_must_reach_each_situation(ulong first, int count, bool fails)
    {
        var kind = Of("sample", static _ => Passed(new Situation("often", 1), new Situation("never", 0)));

        var complaints = Batch.Run(kind, new SeedRange(first, count)).Complaints;

        Assert.Equal(
            fails ? [$"sample: {count} seeds have reached \"never\" 0 times, which is too rare"] : [], complaints);
    }

    [Theory]
    [InlineData(0.25, 0)]
    [InlineData(0.5, 1)]
    public void A_situation_can_need_an_average(double perSeedMin, int complaints)
    {
        var kind = Of("sample", seed => Passed(new Situation("once", seed == 1 ? 1 : 0, perSeedMin)));

        Assert.Equal(complaints, Batch.Run(kind, kind.Batch).Complaints.Count);
    }
}

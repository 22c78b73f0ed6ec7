namespace Synod.Blobs.Tests;

/// <summary>Visits every state of a <see cref="LedgerWorld"/>.</summary>
public sealed class LedgerExplorationTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void The_status_is_true_during_an_upload_with_one_crash_or_lost_disk() =>
        Assert.Null(FindViolation(LedgerWorld.Settled(LedgerBug.None, faults: 1) with { HasMove = false }));

    [Fact]
    [Trait("Category", "Slow")]
    public void The_status_is_true_during_a_move_with_three_crashes_or_lost_disks() =>
        Assert.Null(FindViolation(LedgerWorld.Settled(LedgerBug.None, faults: 3).WithStoredChunk()));

    [Fact]
    [Trait("Category", "Long")]
    public void The_status_is_true_during_an_upload_and_a_move_with_one_crash_or_lost_disk() =>
        Assert.Null(FindViolation(LedgerWorld.Settled(LedgerBug.None, faults: 1)));

    [Theory]
    [Trait("Category", "System")]
    [InlineData(LedgerBug.OwnCheckLiftsDoubt)]
    [InlineData(LedgerBug.UploadIgnoresEpoch)]
    [InlineData(LedgerBug.SubstitutesCountAsOwners)]
    [InlineData(LedgerBug.CheckIgnoresRunningUploads)]
    [InlineData(LedgerBug.MoveForgetsSkips)]
    public void The_exploration_finds_a_broken_rule(LedgerBug bug) =>
        Assert.NotNull(FindViolation(LedgerWorld.Settled(bug, faults: 1)));

    /// <summary>Returns the shortest way to a wrong status; null if there is none.</summary>
    private static string? FindViolation(LedgerWorld first)
    {
        HashSet<(long, long)> seen = [first.Key];
        Queue<(LedgerWorld World, Way? Way)> open = new([(first, null)]);
        while (open.TryDequeue(out var at))
        {
            if (!at.World.IsStatusTrue)
            {
                return $"{at.Way}: the status is {at.World.Tolerated}";
            }
            foreach (var (step, next) in at.World.Steps().Where(each => !each.Next.IsOver && seen.Add(each.Next.Key)))
            {
                open.Enqueue((next, new Way(at.Way, step)));
            }
        }
        return null;
    }

    private sealed record Way(Way? Before, string Step)
    {
        public override string ToString() => Before is null ? Step : $"{Before}, {Step}";
    }
}

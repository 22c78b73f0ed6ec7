using Synod.Explorer.Playground;

namespace Synod.Explorer.Tests.Playground;

public class PuzzleTests
{
    [Fact]
    public void The_hints_of_each_task_are_offered_moves_and_only_the_last_one_solves_it() =>
        Assert.All(Puzzle.All, static puzzle =>
        {
            var board = puzzle.Create(true);
            var run = new PuzzleRun(board);
            foreach (var move in puzzle.Start.Concat(puzzle.Solution))
            {
                Assert.Single(run.Moves(), offered => offered.Name == move);
                Assert.True(run.TryMove(move));
            }
            Assert.True(board.IsSolved());
            Assert.Empty(run.Moves());
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("tombstone")]
    [InlineData("members")]
    [InlineData("split")]
    public void No_order_of_moves_solves_a_task_without_its_bug(string name)
    {
        var board = Puzzle.All.Single(puzzle => puzzle.Name == name).Create(false);
        var unsolved = Property.Always<IWorld>("unsolved", _ => !board.IsSolved());

        Assert.True(Exploration.Explore(board.World, new ExplorationLimits(), unsolved).IsClean);
    }

    [Fact]
    public void A_move_without_an_effect_is_impossible_and_a_refusal_is_shown()
    {
        var race = Puzzle.All[0];
        var run = new PuzzleRun(race.Create(true));
        Assert.All(race.Start.Append("p1-a2-Accept-1.p1-a"), move => Assert.True(run.TryMove(move)));

        Assert.False(run.TryMove("p1-a1-Prepare-1.p1") || run.TryMove("waltz"));
        Assert.Equal("Accept 1.p1 = a: refused", run.Lines[^1].Text);
    }
}

using Synod.Explorer.Playground;

namespace Synod.Explorer.Tests.Playground;

public class PuzzleTests
{
    private const string Change = "Accept-1.1.1-in-slot-2-new-members-old-members";
    private const string NoOp = "Accept-2.2.1-in-slot-2-no-op-old-members";
    private const string P1Retries = "p1-tries-a-again-needs-a-new-ballot";
    private const string P2Retries = "p2-tries-b-again-needs-a-new-ballot";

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
            Assert.Equal(TaskVerdict.Solved, run.Judge());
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

    [Theory]
    [InlineData("race", "p2-a2-Accept-1.p2-b p2-a3-Accept-1.p2-b", "Chosen value: b")]
    [InlineData("race", "p1-a1-Accept-1.p1-a p2-a3-Accept-1.p2-b", "Chosen value: none")]
    [InlineData("tombstone", "collector-a1-remove-the-tombstone-of-1.p2", "Chosen value: aB")]
    [InlineData("members", $"n1-n3-{Change}", "Chosen in slot 2: new members")]
    [InlineData("members", $"n2-campaigns n2-n1-{NoOp}", "Chosen in slot 2: no-op")]
    [InlineData("split", "r-finds-t1-in-a-and-begins-to-end-it", "Chosen: old value in a, old value in b")]
    public void Half_a_solution_leaves_the_task_open_and_shows_what_is_chosen(string name, string moves, string chosen)
    {
        var (board, run) = Play(name, moves.Split(' '));
        Assert.Equal((TaskVerdict.Open, chosen), (run.Judge(), board.Chosen()));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(
        "race",
        $"{P1Retries} {P1Retries} {P2Retries} {P2Retries} p2-a2-Prepare-3.p2 p2-a3-Prepare-3.p2 p2-a1-Prepare-3.p2")]
    [InlineData("tombstone", "p2-a3-Accept-1.p2-aB")]
    [InlineData("tombstone", "p2-appends-c-needs-a-new-ballot p2-a1-Prepare-2.p2 p2-a2-Prepare-2.p2")]
    [InlineData("members", $"n1-n2-{Change}")]
    [InlineData("members", $"n2-campaigns n2-n3-{NoOp}")]
    [InlineData("split", "t1-a-Lock-t1-Done")]
    [InlineData("split", "r-finds-t1-in-a-and-begins-to-end-it r-a-Release-t1-Done")]
    public void The_move_that_misses_the_goal_is_called_a_dead_end(string name, string moves)
    {
        Assert.Equal(TaskVerdict.Open, Play(name, moves.Split(' ')[..^1]).Run.Judge());
        Assert.Equal(TaskVerdict.DeadEnd, Play(name, moves.Split(' ')).Run.Judge());
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("tombstone", "Chosen value: ac")]
    [InlineData("members", "Chosen in slot 2: two entries")]
    [InlineData("split", "Chosen: new value in a, old value in b")]
    public void Every_solution_chooses_what_the_goal_names_and_every_dead_end_is_found_at_once(string name, string goal)
    {
        var (board, _) = Play(name, []);
        var map = new PuzzleMap(board);

        Assert.Equal(goal, Assert.Single(map.ChosenInSolutions));
        Assert.NotEmpty(map.FirstDeadEnds);
        Assert.All(map.FirstDeadEnds, state => Assert.True(GoalSearch.IsOutOfReach(board, state)));
        Assert.All(map.Open, state =>
        {
            board.Load(state);
            Assert.False(board.IsHopeless());
        });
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

    private static (Board Board, PuzzleRun Run) Play(string name, string[] moves)
    {
        var puzzle = Puzzle.All.Single(each => each.Name == name);
        var board = puzzle.Create(true);
        var run = new PuzzleRun(board);
        Assert.All(puzzle.Start.Concat(moves), move => Assert.True(run.TryMove(move), move));
        return (board, run);
    }
}

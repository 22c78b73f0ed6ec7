using Synod.Explorer.Playground;
using static Synod.Explorer.Playground.SandboxTask;

namespace Synod.Explorer.Tests.Playground;

public class SandboxTaskTests
{
    private static readonly string[] BlueAtA1AndA3 = Deliver("Accept-1.p2", "a1", "a3");

    private static readonly string[] P1Finishes =
    [
        "restart:p1", .. Phase1("2.p1", "a1", "a2"), .. Deliver("Accept-2.p1", "a1", "a2"),
        .. Deliver("Accepted-2.p1", "a1", "a2"),
    ];

    public static TheoryData<string> Tasks => [.. All.Select(task => task.Name)];

    public static TheoryData<string, string[]> DeadEnds => new()
    {
        { "rivals", ["deliver:Accept-1.p1-a2"] },
        { "rivals", [.. Phase1("1.p2", "a1", "a2"), "deliver:Accept-1.p2-a2"] }, // Nothing is chosen yet.
        { "forgotten", Deliver("Accept-1.p2", "a2", "a3") },
        { "forgotten", [.. BlueAtA1AndA3, "drop:Accept-1.p1-a2"] },
        { "forgotten", [.. BlueAtA1AndA3, "deliver:Accept-1.p1-a2"] },
        {
            "forgotten",
            [
                "crash:a2", "restart:a2", "deliver:Accept-1.p1-a2", "drop:Accept-1.p2-a1", "drop:Accept-1.p2-a2",
                "drop:Accept-1.p2-a3",
            ]
        },
        { "dead-leader", P1Finishes },
    };

    public static TheoryData<string, string[]> Detours => new()
    {
        { "rivals", Phase1("1.p2", "a1", "a2") },
        { "rivals", ["drop:Accept-1.p1-a2", "crash:p1", "crash:a1"] },
        { "forgotten", BlueAtA1AndA3 },
        { "forgotten", ["crash:a3", "restart:a3", "deliver:Accept-1.p1-a2"] },
        { "dead-leader", ["restart:p1"] },
        { "dead-leader", [.. Phase1("1.p2", "a1", "a3"), .. BlueAtA1AndA3, "deliver:Accepted-1.p2-a1"] },
    };

    public static TheoryData<string, string[]> OtherSolutions => new()
    {
        {
            "rivals",
            [.. Phase1("1.p2", "a1"), .. Phase1("2.p2", "a2", "a3"), .. Deliver("Accept-2.p2", "a2", "a3")]
        },
        { "forgotten", [.. BlueAtA1AndA3, "crash:a2", "restart:a2", "deliver:Accept-1.p1-a2"] },
        {
            "dead-leader",
            [
                .. Phase1("1.p2", "a1", "a3"), .. Deliver("Accept-1.p2", "a1", "a2"),
                .. Deliver("Accepted-1.p2", "a1", "a2"), "crash:l", "restart:l",
            ]
        },
    };

    [Theory]
    [MemberData(nameof(Tasks))]
    public void Only_the_last_hint_solves_a_task(string name)
    {
        var solution = Find(name).Solution;
        Assert.Equal(TaskVerdict.Open, Judge(name, solution[..^1]));
        Assert.Equal(TaskVerdict.Solved, Judge(name, solution));
    }

    [Theory]
    [MemberData(nameof(DeadEnds))]
    public void The_move_that_misses_the_goal_is_called_a_dead_end(string name, string[] moves)
    {
        Assert.Equal(TaskVerdict.Open, Judge(name, moves[..^1]));
        Assert.Equal(TaskVerdict.DeadEnd, Judge(name, moves));
    }

    [Theory]
    [MemberData(nameof(Detours))]
    public void A_detour_is_neither_a_solution_nor_a_dead_end(string name, string[] moves) =>
        Assert.Equal(TaskVerdict.Open, Judge(name, moves));

    [Theory]
    [MemberData(nameof(OtherSolutions))]
    public void A_solution_counts_although_it_is_not_that_of_the_hints(string name, string[] moves) =>
        Assert.Equal(TaskVerdict.Solved, Judge(name, moves));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("rivals")]
    [InlineData("forgotten")]
    public void Random_moves_reach_no_goal_after_a_dead_end(string name)
    {
        string[] ofProcesses = ["begin:p1", "begin:p2", "crash:a1", "crash:a2", "crash:a3", "crash:p2"];
        string[] ofMessages = ["deliver", "deliver", "deliver", "deliver", "drop", "duplicate"];
        var task = Find(name);
        HashSet<TaskVerdict> seen = [];
        for (var seed = 0; seed < 1000; seed++)
        {
            var (run, random, wasDeadEnd) = (task.Play([]).Run, new Random(seed), false);
            while (run.Lines.Count < 120 && !task.IsSolved(run))
            {
                wasDeadEnd |= task.IsDeadEnd(run);
                var move = run.Network.Count == 0 || random.Next(6) == 0
                    ? Any(ofProcesses)
                    : $"{Any(ofMessages)}:{Any(run.Network).Name}";
                run.TryMove(move);
                run.TryMove($"restart:{move[^2..]}");
            }
            Assert.False(wasDeadEnd && task.IsSolved(run), $"seed {seed}");
            seen.Add(wasDeadEnd ? TaskVerdict.DeadEnd : task.IsSolved(run) ? TaskVerdict.Solved : TaskVerdict.Open);
            T Any<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];
        }
        Assert.Superset(new HashSet<TaskVerdict> { TaskVerdict.Solved, TaskVerdict.DeadEnd }, seen);
    }

    private static SandboxTask Find(string name) => All.Single(task => task.Name == name);

    private static TaskVerdict Judge(string name, string[] moves)
    {
        var (_, made, verdict) = Find(name).Play(moves);
        Assert.Equal(moves, made);
        return verdict;
    }
}

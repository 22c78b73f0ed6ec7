using Synod.Paxos;

namespace Synod.Explorer.Playground;

/// <summary>A task of basic Paxos, in which a user directs a <see cref="Sandbox"/>.</summary>
/// <param name="Name">The name in links.</param>
/// <param name="Bug">The name of its <see cref="PlantedBug"/>.</param>
/// <param name="Start">The moves before the user's first one.</param>
/// <param name="Solution">Further moves that reach the goal.</param>
/// <param name="IsSolved">Whether the present state is the goal.</param>
/// <param name="IsDeadEnd">Whether the user has missed the goal.</param>
internal sealed record SandboxTask(
    string Name, string Bug, string[] Start, string[] Solution, Func<Sandbox, bool> IsSolved,
    Func<Sandbox, bool> IsDeadEnd)
{
    private static readonly string[] RedIsProposed =
        [.. Phase1("1.p1", "a1", "a2"), "drop:Prepare-1.p1-a3", "drop:Accept-1.p1-a3", "deliver:Accept-1.p1-a1"];

    public static IReadOnlyList<SandboxTask> All { get; } =
    [
        new(
            "rivals", "none",
            RedIsProposed,
            [.. Phase1("1.p2", "a2", "a3"), "deliver:Accept-1.p1-a2", .. Deliver("Accept-1.p2", "a2", "a3")],
            run => run.Chosen.Contains("blue"),
            run => run.Chosen.Contains("red") || !ValueOutlook.MayBeChosen(run, "blue", promisesLast: true)),
        new(
            "forgotten", "forgets-promise",
            [.. RedIsProposed, .. Phase1("1.p2", "a2", "a3"), "drop:Prepare-1.p2-a1"],
            ["crash:a2", "restart:a2", "deliver:Accept-1.p1-a2", .. Deliver("Accept-1.p2", "a2", "a3")],
            run => run.Chosen.Count() == 2,
            run => !ValueOutlook.MayBeChosen(run, "red", promisesLast: false)
                || !ValueOutlook.MayBeChosen(run, "blue", promisesLast: false)),
        new(
            "dead-leader", "none",
            [.. RedIsProposed, "deliver:Accept-1.p1-a2", "drop:Accepted-1.p1-a1", "drop:Accepted-1.p1-a2", "crash:p1"],
            [
                .. Phase1("1.p2", "a2", "a3"), .. Deliver("Accept-1.p2", "a2", "a3"),
                .. Deliver("Accepted-1.p2", "a2", "a3"),
            ],
            run => run.LearnedFrom == "p2",
            run => run.LearnedFrom == "p1"),
    ];

    /// <summary>Makes the first moves, and then those of the user up to the first impossible one.</summary>
    /// <remarks>Later moves take no verdict back, except that a solution counts even after a dead end.</remarks>
    public (Sandbox Run, List<string> Made, TaskVerdict Verdict) Play(IEnumerable<string> moves)
    {
        var run = new Sandbox(PlantedBug.All.Single(bug => bug.Name == Bug));
        foreach (var move in Start)
        {
            Check.That(run.TryMove(move));
        }
        List<string> made = [];
        var verdict = TaskVerdict.Open;
        foreach (var move in moves.TakeWhile(run.TryMove))
        {
            made.Add(move);
            if (IsSolved(run))
            {
                verdict = TaskVerdict.Solved;
            }
            else if (verdict == TaskVerdict.Open && IsDeadEnd(run))
            {
                verdict = TaskVerdict.DeadEnd;
            }
        }
        return (run, made, verdict);
    }

    /// <summary>The moves in which a proposer begins a ballot and gets the promises of some acceptors.</summary>
    internal static string[] Phase1(string ballot, params string[] acceptors) =>
    [
        $"begin:{ballot.Split('.')[1]}", .. Deliver($"Prepare-{ballot}", acceptors),
        .. Deliver($"Promise-{ballot}", acceptors),
    ];

    internal static string[] Deliver(string message, params string[] acceptors) =>
        Array.ConvertAll(acceptors, acceptor => $"deliver:{message}-{acceptor}");
}

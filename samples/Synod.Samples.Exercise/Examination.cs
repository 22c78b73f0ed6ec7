using Synod.Explorer;
using Synod.Explorer.Essential;

namespace Synod.Samples.Exercise;

/// <summary>Explores the roles in ever harder worlds, and shows the first counter-example.</summary>
internal static class Examination
{
    private static readonly ExplorationLimits Limits = new() { StatesMax = 3_000_000 };

    // The small worlds let a mistake run on until it does harm, because that shows why a rule exists.
    private static readonly Property<PaxosWorld>[] Outcomes =
        [PaxosProperties.Agreement, PaxosProperties.Validity, PaxosProperties.SomeValueIsChosen];

    // The large worlds skip dead messages. That is sound only while all properties hold.
    private static readonly PaxosWorldOptions Large =
        new() { BallotsPerProposer = 2, AcceptorsAreInterchangeable = true, DropsDeadMessages = true };

    private static readonly (string Name, PaxosWorldOptions World, IReadOnlyList<Property<PaxosWorld>> Rules)[] Levels =
    [
        ("1. One proposer", new() { Proposers = 1 }, Outcomes),
        ("2. Two proposers", new() { AcceptorsAreInterchangeable = true }, Outcomes),
        ("3. Proposers try again", Large, PaxosProperties.All),
        ("4. Processes crash", Large with { AcceptorCrashesMax = 1, ProposerCrashesMax = 1 }, PaxosProperties.All),
    ];

    /// <summary>Returns whether the roles pass all levels.</summary>
    public static bool Run(IRoles roles, TextWriter output)
    {
        foreach (var (name, options, rules) in Levels)
        {
            output.Write($"{name}: ");
            var world = new PaxosWorld(options with
            {
                MakeAcceptor = self => new ExploredAcceptor(roles, self),
                MakeProposer = (self, cluster) => new ExploredProposer(roles, self, cluster),
            });
            var result = Exploration.Explore(world, Limits, rules);
            if (!result.IsClean)
            {
                Explain(result, output);
                output.WriteLine("Change YourRoles.cs, and run this again.");
                return false;
            }
            output.WriteLine($"right in all {result.UniqueStates} states.");
        }
        output.WriteLine("The explorer finds no counter-example.");
        return true;
    }

    private static void Explain(ExplorationResult result, TextWriter output)
    {
        var broken = result.Properties.FirstOrDefault(rule => rule.Verdict == PropertyVerdict.Violated);
        if (broken is null)
        {
            output.WriteLine($"undecided after {result.UniqueStates} states. Correct roles ignore more messages.");
            return;
        }
        if (broken.Trace is not { } trace)
        {
            output.WriteLine($"wrong. It never happens that {broken.Name}.");
            return;
        }
        output.WriteLine($"wrong. The shortest counter-example has {trace.Steps.Count} steps.");
        output.Write(SpaceTimeDiagram.Draw(trace, broken.Detail ?? $"violated: {broken.Name}"));
        if (broken.Name == PaxosProperties.NothingStaleHasEffect.Name)
        {
            output.WriteLine("In the last step, a process forgets a promise, uses a ballot again, or would now react");
            output.WriteLine("to a stale message: one of an earlier ballot, or a late or repeated promise.");
        }
        if (broken.Name == PaxosProperties.MessagesAreDurable.Name)
        {
            output.WriteLine("The sender's state does not cover its message. An acceptance is also a promise.");
        }
    }
}

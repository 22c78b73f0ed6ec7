using System.Globalization;
using Synod.Explorer.Essential;
using Synod.Explorer.Stories;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Playground;

/// <summary>The real roles with at most one broken rule, for a <see cref="Sandbox"/> or a search.</summary>
/// <param name="Name">The name in links.</param>
/// <param name="Title">What is broken.</param>
/// <param name="World">The roles, and the smallest world in which the bug shows.</param>
public sealed record PlantedBug(string Name, string Title, PaxosWorldOptions World)
{
    /// <summary>All bugs. The first entry has the real roles.</summary>
    public static IReadOnlyList<PlantedBug> All { get; } =
    [
        new("none", "No bug: the real classes", new() { AcceptorCrashesMax = 1, DropsDeadMessages = true }),
        new("small-quorum", "One promise is enough for a proposer", new()
        {
            MakeProposer = (self, configuration) => new EssentialProposer(
                self, new Configuration(1, configuration.Voters, QuorumSystem.Flexible(3, 1, 3))),
        }),
        new("counts-twice", "A repeated promise counts twice", new()
        {
            MakeProposer = (self, configuration) => new CountingProposer(self, configuration),
        }),
        new("ignores-values", "A proposer ignores accepted values", new()
        {
            MakeProposer = (self, configuration) => new IgnoringProposer(self, configuration),
        }),
        new("forgets-promise", "A promise is not kept on disk", new()
        {
            AcceptorCrashesMax = 1,
            MakeAcceptor = self => new ForgetfulAcceptor(self),
        }),
    ];

    /// <summary>Tries every order of events, and returns a shortest one in which two values are chosen.</summary>
    public Story FindCounterExample()
    {
        var world = new PaxosWorld(World with { AcceptorsAreInterchangeable = true });
        // Dropping dead messages is valid only while the other properties hold.
        var result = Exploration.Explore(
            world, new ExplorationLimits(),
            World.DropsDeadMessages ? PaxosProperties.All : [PaxosProperties.Agreement]);
        var states = result.UniqueStates.ToString("N0", CultureInfo.InvariantCulture);
        var setup = StoryLine.Remark("p1 wants the value a, and p2 wants b. Each has one ballot. "
            + (World.AcceptorCrashesMax == 0 ? "No process crashes." : "One acceptor can crash, once."));
        if (result[PaxosProperties.Agreement.Name].Trace is not { } trace)
        {
            Check.That(result.IsClean);
            return new Story(Title, world.Lanes, [setup], $"no counter-example: all {states} states are safe");
        }
        List<StoryLine> lines =
        [
            setup, .. trace.Steps.Select(step => StoryLine.Event(step.Event)),
            StoryLine.Violation("TWO VALUES ARE CHOSEN: a quorum has accepted a, and a quorum has accepted b", default),
        ];
        return new Story(Title, trace.Lanes, lines, string.Create(
            CultureInfo.InvariantCulture,
            $"a shortest counter-example has {trace.Steps.Count} steps; the search visited {states} states"));
    }

    private sealed class ForgetfulAcceptor(NodeId self) : EssentialAcceptor(self)
    {
        public override void Restart(AcceptorState durable) =>
            base.Restart(durable with { Promised = durable.AcceptedBallot });
    }

    private sealed class IgnoringProposer(NodeId self, Configuration configuration)
        : EssentialProposer(self, configuration)
    {
        public override Accept? Step(in Promise promise) =>
            base.Step(promise with { AcceptedBallot = Ballot.None, AcceptedValue = null });
    }

    private sealed class CountingProposer(NodeId self, Configuration configuration)
        : EssentialProposer(self, configuration)
    {
        public override Accept? Step(in Promise promise) =>
            base.Step(promise with { From = new NodeId((uint)Promises.Count + 1) });
    }
}

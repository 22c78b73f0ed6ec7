using Synod.Explorer.Multi;
using Synod.Explorer.Registers;
using Synod.Explorer.Stories.Wrong;
using Synod.Explorer.Transactions;
using Synod.Paxos;

namespace Synod.Explorer.Playground;

/// <summary>A task in which a user chooses the actions of a world, as the explorer does.</summary>
/// <param name="Name">The name in links.</param>
/// <param name="Create">Creates the world. Its argument tells whether the bug of the task is planted.</param>
/// <param name="Start">The moves before the user's first one.</param>
/// <param name="Solution">Further moves that reach the goal.</param>
internal sealed record Puzzle(string Name, Func<bool, Board> Create, string[] Start, string[] Solution)
{
    public static IReadOnlyList<Puzzle> All { get; } =
    [
        new(
            "race", _ => Race(dropsDeadMessages: false) with { WithFewerStates = Race(dropsDeadMessages: true) },
            [
                "p1-appends-a-needs-a-new-ballot", "p2-appends-b-needs-a-new-ballot", "p1-a1-Prepare-1.p1",
                "p1-a2-Prepare-1.p1", "a1-p1-Promise-1.p1-holds-nothing", "a2-p1-Promise-1.p1-holds-nothing",
                "p2-a2-Prepare-1.p2", "p2-a3-Prepare-1.p2", "a2-p2-Promise-1.p2-holds-nothing",
                "a3-p2-Promise-1.p2-holds-nothing",
            ],
            [
                "p2-a2-Accept-1.p2-b", "p2-a3-Accept-1.p2-b", "p1-a2-Accept-1.p1-a",
                "p1-tries-a-again-needs-a-new-ballot", "p1-a1-Prepare-2.p1", "p1-a2-Prepare-2.p1",
                "a1-p1-Promise-2.p1-holds-nothing", "a2-p1-Promise-2.p1-accepted-b-at-1.p2", "p1-a1-Accept-2.p1-ba",
                "p1-a2-Accept-2.p1-ba",
            ]),
        new(
            "tombstone", Tombstone,
            [
                "collector-collects-the-tombstone-of-1.p2", "a1-collector-holds-aB-at-1.p2",
                "a2-collector-holds-aB-at-1.p2", "a3-collector-holds-a-at-1.p1", "p1-gives-up-the-result-is-unknown",
                "p1-collector-has-no-unfinished-change", "p2-collector-has-no-unfinished-change",
            ],
            [
                "collector-a1-remove-the-tombstone-of-1.p2", "p2-appends-c-needs-a-new-ballot", "p2-a1-Prepare-2.p2",
                "p2-a3-Prepare-2.p2", "a1-p2-Promise-2.p2-holds-nothing", "a3-p2-Promise-2.p2-accepted-a-at-1.p1",
                "p2-a1-Accept-2.p2-ac", "p2-a3-Accept-2.p2-ac",
            ]),
        new(
            "members", Members,
            [
                "n1-proposes-the-new-members",
            ],
            [
                "n1-n3-Accept-1.1.1-in-slot-2-new-members-old-members", "n2-campaigns",
                "n2-n1-Accept-2.2.1-in-slot-2-no-op-old-members",
            ]),
        new(
            "split", Split,
            [],
            [
                "r-finds-t1-in-a-and-begins-to-end-it", "r-a-Release-t1-Done-the-answer-is-late", "t1-a-Lock-t1-Done",
                "t1-b-Lock-t1-Done", "t1-a-Commit-t1-Done-the-content-changes", "r-finds-t1-in-b-too",
                "a-r-gets-the-late-answer-of-a", "r-b-Release-t1-Done",
            ]),
    ];

    private static Board Race(bool dropsDeadMessages)
    {
        var world = new RegisterWorld(
            new() { AttemptsPerProposer = 3, Refusals = true, DropsDeadMessages = dropsDeadMessages });
        return new(world, world.StateOf, world.DescribeChosen, () => world.HasChosen("ab"), world.IsRefused);
    }

    private static Board Tombstone(bool hasBug)
    {
        var world = new RegisterWorld(new()
        {
            Changes = ["a", "Bc"],
            AttemptsPerProposer = 2,
            StartsDeleted = true,
            CollectionsMax = 1,
            MakeCollector = (all, nodes) => hasBug ? new HastyCollector(all, nodes) : new RegisterCollector(all, nodes),
        });
        return new(world, world.StateOf, world.DescribeChosen, () => !world.History.IsOneChain, world.IsRefused);
    }

    private static Board Members(bool hasBug)
    {
        const int N2 = 1, N3 = 2; // Their lanes, and their places among the voters.
        var two = new NodeId(2);
        var world = new ChangeWorld(new(Configuration.OfMajority(3), new(2, [two], QuorumSystem.Majority(1)))
        {
            Rival = two,
            CrashesMax = 0,
            MakeReplica = (self, first) =>
                hasBug ? new ForgetsOldQuorumReplica(self, first) : new ReplicaRole(self, first, new()),
        });
        return new(world, world.StateOf, () => world.History.DescribeChosen(slot: 2), () => !world.History.Agrees())
        {
            // If n2 accepts the change, it proposes the same entry. So the change needs n3, before n3 promises to n2.
            IsHopeless = () => world.History.VotersForChange is var voters
                && (voters.Contains(N2) || (!voters.Contains(N3) && world.PromiseOf(N3).Node == two)),
        };
    }

    private static Board Split(bool hasBug)
    {
        var world = new TransactionWorld(new("ab")
        {
            TimeoutsMax = 1,
            RecoveriesMax = 1,
            Mistake = hasBug ? HostMistake.ReusesAnswer : HostMistake.None,
        });
        return new(world, world.StateOf, world.DescribeChosen, () => !world.IsAtomic(0));
    }
}

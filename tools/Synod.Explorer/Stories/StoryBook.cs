using System.Globalization;
using Synod.Explorer.Essential;

namespace Synod.Explorer.Stories;

/// <summary>The list of scenarios, and random ones.</summary>
public static class StoryBook
{
    /// <summary>The name of the scenario with two proposers and a crash.</summary>
    public const string Rivals = "rivals";

    /// <summary>The name of the random scenario, which depends on a seed.</summary>
    public const string Random = "random";

    private const int RandomStepsMax = 60;

    /// <summary>All scenarios in the recommended order, without <see cref="Random"/>.</summary>
    public static IReadOnlyList<StoryEntry> All { get; } =
    [
        new("no-conflict", "One proposer without competition", PaxosStories.NoConflict),
        new("adopt", "A later proposer adopts the value that it finds", PaxosStories.Adopt),
        new(Rivals, "Two proposers, three acceptors, one crash", PaxosStories.Rivals),
        new("duel", "Dueling proposers: safe, but without progress", PaxosStories.Duel),
        new("lost-promise", "A lost message only costs time", PaxosStories.LostPromise),
        new("crash-before-accepted", "An acceptor crashes before it accepts", PaxosStories.CrashBeforeAccepted),
        new("forgotten-promise", "Why a promise must be on disk", BugStories.ForgottenPromise.Tell),
        new("flexible-quorum", "Phase 1 needs three of four, phase 2 needs two", PaxosStories.FlexibleQuorum),
        new("bug-ballot-reuse", "Bug 1: a ballot is reused after a restart", BugStories.BallotReuse.Tell),
        new("bug-timed-out-accept", "Bug 2: a ballot is reused after a timeout", BugStories.TimedOutAccept.Tell),
        new("bug-answer-before-disk", "Bug 3: an answer is sent before its write", BugStories.AnswerBeforeDisk.Tell),
        new("bug-promise-regression", "Bug 4: an Accept lowers the promise", BugStories.PromiseRegression.Tell),
        new("log", "Multi-Paxos: one command for each slot", LogStories.Slots),
        new("log-lasting-leader", "Multi-Paxos: a lasting leader needs one round trip", LogStories.LastingLeader),
        new("log-new-leader", "Multi-Paxos: a new leader completes the open slots", LogStories.NewLeader),
        new("commit", "Paxos Commit: all participants are prepared", CommitStories.Commit),
        new("commit-abort", "Paxos Commit: a participant crashes, a recovery aborts", CommitStories.Abort),
        new("commit-adopt", "Paxos Commit: a recovery finds a vote and commits", CommitStories.Adopt),
        new("register", "CASPaxos: two nodes change one counter", RegisterStories.Counter),
        new("register-one-round-trip", "CASPaxos: a prepared ballot saves a round trip", RegisterStories.OneRoundTrip),
        new("register-dead-node", "CASPaxos: a node dies, and no pause follows", RegisterStories.DeadNode),
        new("register-lost-write", "CASPaxos: a confirmed change is lost", RegisterStories.LostWrite),
        new("register-transaction", "Several registers: any node ends a transaction",
            TransactionStories.DeadCoordinators),
    ];

    /// <summary>The scenario with this name, or null.</summary>
    public static StoryEntry? Find(string name) => All.FirstOrDefault(entry => entry.Name == name);

    /// <summary>
    /// Runs two proposers, three acceptors and a learner with one crash. The seed selects each event, so the same seed
    /// gives the same scenario. It ends when the learner has learned a value, or when no event is possible.
    /// </summary>
    public static Story PlayRandom(ulong seed)
    {
        var world = new PaxosWorld(new PaxosWorldOptions
        {
            Learners = 1,
            BallotsPerProposer = 3,
            AcceptorCrashesMax = 1,
            MessagesStay = false,
            LossesMax = 1,
        });
        var lines = new List<StoryLine>();
        var actions = new ActionList();
        var draw = seed;
        while (world.Learned is null && lines.Count < RandomStepsMax)
        {
            actions.Clear();
            world.ListActions(actions);
            if (actions.Count == 0)
            {
                break;
            }
            draw = Next(draw);
            var action = actions[(int)(draw >> 33) % actions.Count];
            lines.Add(StoryLine.Event(world.Describe(action)));
            world.Apply(action);
        }
        var closing = world.Learned is { } learned
            ? $"{learned} is chosen"
            : "no value is learned yet";
        return new Story(
            string.Create(CultureInfo.InvariantCulture, $"A random run with two proposers (seed {seed})"),
            world.Lanes, lines, closing);
    }

    // A linear congruential generator with Knuth's MMIX constants. Only the upper bits are used.
    private static ulong Next(ulong draw) => unchecked((draw * 6364136223846793005UL) + 1442695040888963407UL);
}

using Synod.Explorer.Essential;
using Synod.Explorer.Practical;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Decision;

/// <summary>
/// Compares searches with and without dead messages, state by state. <see cref="HiddenBugTests"/> and the tests of
/// planted bugs compare the verdicts.
/// </summary>
public class DeadMessageTests
{
    private static readonly Configuration TwoAcceptors =
        new(1, [new NodeId(1), new NodeId(2)], QuorumSystem.Flexible(2, phase1Size: 1, phase2Size: 2));

    private static readonly Dictionary<string, PaxosWorldOptions> Essential = new()
    {
        ["duel"] = new(),
        ["two acceptors, a crash of each"] =
            new() { Configuration = TwoAcceptors, AcceptorCrashesMax = 1, ProposerCrashesMax = 1 },
        ["two acceptors, late syncs"] = new() { Configuration = TwoAcceptors, SyncIsAStep = true },
        ["one proposer, two ballots, late syncs, a crash"] =
            new() { Proposers = 1, BallotsPerProposer = 2, ProposerCrashesMax = 1, SyncIsAStep = true },
        ["one proposer, late syncs, two crashes"] =
            new() { Proposers = 1, AcceptorCrashesMax = 2, SyncIsAStep = true },
    };

    private static readonly Dictionary<string, PracticalWorldOptions> Practical = new()
    {
        ["refusals"] = new() { Configuration = TwoAcceptors, SyncIsAStep = false },
        ["late writes"] = new() { Configuration = TwoAcceptors, Nacks = false },
        ["one proposer, two ballots, a crash"] =
            new()
            {
                Configuration = TwoAcceptors,
                Proposers = 1,
                BallotsPerProposer = 2,
                CrashesMax = 1,
                SyncIsAStep = false,
            },
        ["one proposer, late writes, a crash"] =
            new() { Configuration = TwoAcceptors, Proposers = 1, CrashesMax = 1 },
    };

    public static TheoryData<string> EssentialWorlds => [.. Essential.Keys];

    public static TheoryData<string> PracticalWorlds => [.. Practical.Keys];

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(EssentialWorlds))]
    public void Without_dead_messages_the_same_states_of_Essential_are_reached(string name) => AssertSameStates(
        new PaxosWorld(Essential[name]),
        new PaxosWorld(Essential[name] with { DropsDeadMessages = true }));

    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(PracticalWorlds))]
    public void Without_dead_messages_the_same_states_of_Practical_are_reached(string name) => AssertSameStates(
        new PracticalWorld(Practical[name]),
        new PracticalWorld(Practical[name] with { DropsDeadMessages = true }));

    /// <summary>
    /// Takes each step of the complete search in the reduced world as well. The step must lead to a state that the
    /// reduced search reaches, and the reduced search must reach no other states.
    /// </summary>
    private static void AssertSameStates(IWorld whole, IWorld reduced)
    {
        var reached = NaiveSearch.Explore(reduced).States.Select(Convert.ToHexString).ToHashSet();
        var led = new HashSet<string>();
        var transitions = NaiveSearch.Explore(whole, (state, action) =>
        {
            NaiveSearch.Load(reduced, state);
            var what = reduced.Describe(action);
            if (reduced.Apply(action))
            {
                var to = Convert.ToHexString(NaiveSearch.Bytes(reduced.Write));
                Assert.True(reached.Contains(to), $"{what} in {Convert.ToHexString(state)} leads to {to}");
                led.Add(to);
            }
        }).Transitions;
        // A step leads to every state except the first one.
        Assert.Equal(reached.Count - 1, led.Count);
        Assert.True(transitions > 10 * led.Count, $"{transitions} steps, {led.Count} states");
    }
}

using Synod.Explorer.Registers;
using Synod.Paxos;

namespace Synod.Explorer.Tests.Registers;

/// <summary>The worlds of the register tests.</summary>
internal static class RegisterWorlds
{
    private static readonly Configuration ReadOneOfTwo =
        new(1, [new NodeId(1), new NodeId(2)], QuorumSystem.Flexible(2, phase1Size: 1, phase2Size: 2));

    private static readonly RegisterWorldOptions Duel = new();

    // Each proposer can make its changes one after another, or try the first one twice.
    private static readonly RegisterWorldOptions TwoAttempts =
        Duel with { Changes = ["ab", "c"], AttemptsPerProposer = 2 };

    private static readonly RegisterWorldOptions Deleted =
        Duel with { Changes = ["a", "Bc"], AttemptsPerProposer = 2, StartsDeleted = true, CollectionsMax = 1 };

    public static IReadOnlyDictionary<string, RegisterWorldOptions> All { get; } =
        new Dictionary<string, RegisterWorldOptions>
        {
            ["two proposers"] = Duel,
            ["the same with all messages"] = Duel with { DropsDeadMessages = false },
            ["three proposers"] = Duel with { Changes = ["a", "b", "c"] },
            ["two attempts each"] = Duel with { AttemptsPerProposer = 2 },
            ["two changes and a lost answer"] = TwoAttempts,
            ["one round trip"] = TwoAttempts with { PreparesNext = true },
            ["a crash"] = TwoAttempts with { Configuration = ReadOneOfTwo, CrashesMax = 1 },
            ["refusals"] = Duel with { Configuration = ReadOneOfTwo, AttemptsPerProposer = 2, Refusals = true },
            ["phase 1 of all, phase 2 of one"] = TwoAttempts with
            {
                Configuration = new(
                    1, Duel.Configuration.Voters, QuorumSystem.Flexible(3, phase1Size: 3, phase2Size: 1)),
                PreparesNext = true,
            },
            ["a read"] = Duel with { ReadsMax = 1 },
            ["conditional accepts"] = Duel with { ConditionalProposers = 2, ReadsMax = 1 },
            ["conditional and plain accepts"] = TwoAttempts with { ConditionalProposers = 1, PreparesNext = true },
            ["conditional accepts of a deleted register"] = Deleted with { ConditionalProposers = 2 },
            ["a deleted register"] = Deleted,
            ["a deleted register and two later changes"] = Deleted with { Changes = ["ad", "Bc"] },
            ["a deleted register, a read, late messages"] = Deleted with
            {
                Changes = ["a", "B"],
                AttemptsPerProposer = 1,
                ReadsMax = 1,
                DropsDeadMessages = false,
            },
        };
}

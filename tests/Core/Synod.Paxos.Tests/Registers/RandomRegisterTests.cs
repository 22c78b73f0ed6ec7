using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

/// <summary>
/// Random runs in which messages come late, repeatedly or never, and proposers give up and crash. Every answer is
/// compared with that of a simple second implementation, and the chosen values must form one chain.
/// </summary>
public sealed class RandomRegisterTests
{
    private static readonly Dictionary<string, QuorumSystem> Systems = new()
    {
        ["majority of three"] = QuorumSystem.Majority(3),
        ["majority of five"] = QuorumSystem.Majority(5),
        ["phase 1 of three, phase 2 of two, of four"] = QuorumSystem.Flexible(4, phase1Size: 3, phase2Size: 2),
        ["phase 1 of one, phase 2 of three"] = QuorumSystem.Flexible(3, phase1Size: 1, phase2Size: 3),
        ["grid"] = QuorumSystem.Grid(2, 3),
        ["weights"] = QuorumSystem.Weighted([2, 1, 1, 1], phase1Weight: 3, phase2Weight: 3),
    };

    public static TheoryData<string> Quorums => [.. Systems.Keys];

    [Checklist("17", "19", "35")]
    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Quorums))]
    public void Both_implementations_agree_and_the_chosen_values_form_one_chain(string quorums)
    {
        var (chosen, reads, oneRoundTrips) = (0, 0, 0);
        for (var seed = 0; seed < 150; seed++)
        {
            var schedule = new RegisterSchedule(Systems[quorums], seed);
            schedule.Run(steps: 600);
            chosen += schedule.CheckChain();
            reads += schedule.Reads;
            oneRoundTrips += schedule.OneRoundTrips;
        }
        // The runs are worth something only if all of this happens often.
        Assert.True(chosen > 500 && reads > 50 && oneRoundTrips > 50, $"{chosen} {reads} {oneRoundTrips}");
    }
}

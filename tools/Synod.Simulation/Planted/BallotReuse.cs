using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Membership;
using Synod.Registers.Storage;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;
using static Synod.Simulation.Planted.PrivateFields;

namespace Synod.Simulation.Planted;

/// <summary>
/// Two bugs of published implementations that use a ballot for two values. They are planted in the private state of
/// real nodes, so that the product needs no switch for them.
/// </summary>
internal static class BallotReuse
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(1);

    /// <summary>P1: recovery forgets the ballot mark, so the rounds begin above the stored values again.</summary>
    public static void AfterRestart(RegisterWorld world) => world.Recovered = static process =>
    {
        var recovery = PartOf<StateRecovery>(PartOf<RegisterStorage>(process.Node));
        FieldOf<RegisterCarry>(recovery).SetValue(recovery, recovery.Carry with { Mark = 0 });
        ForgottenPromises.IgnoreMark(process); // The acceptor has read it already.
    };

    /// <summary>P2: when an Accept times out, the proposer keeps the ballot for its next value.</summary>
    public static void AfterTimeout(RegisterWorld world) => world.Scheduler.After(LookEvery, () =>
    {
        foreach (var process in world.Machines.Where(static m => m.IsWell).Select(static m => m.Process!))
        {
            if (PartOf<RegisterMembership>(process.Node).Actor is { } actor)
            {
                ProposeAgain(process, PartOf<ChangeRounds>(actor));
            }
        }
        AfterTimeout(world);
    });

    private static void ProposeAgain(RegisterProcess process, ChangeRounds rounds)
    {
        var soon = process.Clock.Read(process.Scheduler.Now) + LookEvery;
        var key = PartOf<RoundTable>(rounds).Attempts.Active
            .FirstOrDefault(key => key is { Stage: Stage.Proposing, WasRefused: false } && key.Due <= soon);
        if (key is null || key.Known.AcceptedBallot.IsNone)
        {
            return;
        }
        key.Proposer.Resume(key.Accept.Ballot, key.Known.AcceptedBallot, key.Accept.Value);
        try
        {
            PartOf<RoundPhases>(rounds).Propose(key);
            process.WakeAll();
        }
        catch (InvariantViolatedException broken)
        {
            // Inside a turn, the node would stop with this fault.
            process.Machine.World.Verdicts.Add("soundness", $"{process.Machine} stopped: {broken.Message}");
            process.Machine.Kill();
        }
    }
}

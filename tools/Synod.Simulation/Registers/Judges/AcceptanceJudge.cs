using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// Holds each stored acceptance against the acceptor's promises and the chosen values. Clients see a wrong one only if
/// it becomes chosen, and if they read it before the next write.
/// </summary>
internal sealed class AcceptanceJudge(RegisterWorld world)
{
    /// <summary>Covers the rounding of running times to milliseconds.</summary>
    public static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(2);

    /// <summary>By machine: the highest round promised in all registers, and the last record before that.</summary>
    private readonly (ulong Round, ulong Record)[] _promises = new (ulong, ulong)[world.Network.Machines];
    private readonly Dictionary<(string Key, ulong Stamp), StoredProposal> _stamps = [];

    /// <summary>A node tells a peer that it refuses a round in all registers.</summary>
    public void PromisedAll(int machine, ulong round)
    {
        if (round > _promises[machine].Round)
        {
            // One further record can have begun.
            _promises[machine] = (round, world.Machines[machine].Process!.Node.Records.Asked + 1);
        }
    }

    /// <summary>A machine has stored a ballot for the first time.</summary>
    public void Accepted(RegisterMachine machine, ulong record, StoredProposal proposal)
    {
        var promise = _promises[machine.Index];
        if (record > promise.Record && proposal.Ballot.Round <= promise.Round)
        {
            world.Verdicts.Add("promises", $"{machine} accepts {proposal} after it refused round {promise.Round}");
        }
        // A tombstone that is written after the removal of its register has no version.
        if (world.Proposals.Chosen.GetValueOrDefault(proposal.Key) is { } chosen && proposal.Head.HasPayload
            && proposal.Ballot > chosen.Ballot && proposal.Head.Version < chosen.Head.Version)
        {
            world.Verdicts.Add("choice", $"{machine} accepts {proposal} after the choice of {chosen}");
        }
        var stamp = (proposal.Key, proposal.Head.ExpiryStamp);
        _stamps.TryAdd(stamp, proposal);
        if (_stamps[stamp].Head.TimeToLive != proposal.Head.TimeToLive)
        {
            world.Verdicts.Add("expiry", $"{proposal} and {_stamps[stamp]} have two times to live with one stamp");
        }
    }

    /// <summary>No time to live is older than the request that has set it.</summary>
    public void Counted(RegisterMachine machine, StoredProposal proposal, TimeSpan age)
    {
        if (world.Options.Clients == 0)
        {
            return; // The history lacks the requests of other kinds of clients.
        }
        var setter = world.History.SetterOfTimeToLive(SimulatedFunction.ValueOf(proposal.Payload));
        var truth = world.Scheduler.Now - setter.CalledAt;
        if (age > (truth * (1 + world.Options.Registers.ClockDriftMax)) + Rounding)
        {
            world.Verdicts.Add("expiry", $"{machine} counts {age} for {proposal}, which was set {truth} ago");
        }
    }
}

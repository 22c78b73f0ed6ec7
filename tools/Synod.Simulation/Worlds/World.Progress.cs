using Synod.KeyValue;
using Synod.KeyValue.Leases;
using Synod.Paxos;
using Synod.Simulation.Clients;
using Synod.Simulation.Judges;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.Worlds;

/// <content>What a healed core owes its clients.</content>
internal sealed partial class World
{
    private const int SlowReadersFactor = 6;

    private static readonly TimeSpan LeaseDelay = TimeSpan.FromSeconds(1);

    /// <summary>A write that began in a stall outlasts the healing, and its leader can still step aside.</summary>
    private Instant _stallsEnd;

    /// <summary>
    /// Demands that the core gets on: new requests on every node of it are done, and all nodes become alike.
    /// </summary>
    public void DemandProgress(TimeSpan most)
    {
        var nodes = Core.Select(i => Machines[i]).ToList();
        if (!Until(most, () => nodes.All(m => m.IsWell && m.Life!.Node!.Status.Serving) && Leader() is not null))
        {
            Judges.Verdicts.Add("liveness", $"after {most} not all of the core serve, or nobody leads: {Describe()}");
            return;
        }
        ClientsRest = true;
        var asked = new List<Probe>();
        foreach (var machine in nodes)
        {
            asked.Add(new Probe(this, machine, OperationKind.Put));
            asked.Add(new Probe(this, machine, OperationKind.Get));
        }
        if (!Until(most, () => asked.All(p => p.IsDone()) && _clients.All(c => c.Pending is null) && Load.IsQuiet))
        {
            var open = asked.Where(p => !p.IsDone()).Select(p => p.Last)
                .Concat(_clients.Select(c => c.Pending).OfType<Operation>());
            Judges.Verdicts.Add("liveness", $"not done after {most}: {string.Join("; ", open)}: {Describe()}");
            return;
        }
        // A write that was set to fail before the healing can have stopped a node since.
        if (!Until(most, () => Scheduler.Now >= _stallsEnd && nodes.All(m => m.IsWell) && Leader() is not null))
        {
            Judges.Verdicts.Add("liveness", $"after the last stalled write, not all of the core run: {Describe()}");
            return;
        }
        DemandLeasesEnd(nodes);
        if (!Until(most, () => nodes.Select(m => m.Life?.Node?.State.AppliedUpTo).Distinct().ToList() is [not null]))
        {
            Judges.Verdicts.Add("liveness", $"nodes are not alike after {most}: {Describe()}");
        }
        // Some watchers read slowly, and a long world has a long history.
        if (!Until(SlowReadersFactor * most, () => Load.Watchers.All(w => w.HasCaughtUp(Judges.ReferenceHistory.Revision))))
        {
            Judges.Verdicts.Add("liveness", $"not all up to {Judges.ReferenceHistory.Revision} after {most}: {string.Join(", ", Load.Watchers)}: {Describe()}");
        }
    }

    /// <summary>
    /// No lease is renewed any more, and a node that hears a quorum leads. All leases end on every node, after the
    /// longest time to live with its margin, a second and an election timeout.
    /// </summary>
    private void DemandLeasesEnd(List<Machine> nodes)
    {
        static OrderedStore StoreOf(Machine machine) => machine.Life!.Node!.State.Store;
        var leases = nodes.SelectMany(m => StoreOf(m).Leases()).ToList();
        var left = leases.Select(lease => LeaseAnswer.Granted(lease.TtlSeconds).LeftMicroseconds)
            .DefaultIfEmpty().Max();
        // What the leader's clock is slow by, and what the reader's was fast by.
        var drift = Options.ClockDriftPartsPerMillion / 1e6;
        var most = TimeSpan.FromMicroseconds(left) * (1 + 2 * drift) + LeaseDelay + Options.Replica.ElectionTimeout;
        if (Until(most, () => nodes.All(m => m.IsWell && StoreOf(m).LeaseCount == 0)))
        {
            return;
        }
        if (nodes.Any(m => !m.IsWell || leases.Any(lease => StoreOf(m).TryGetLease(lease.Id, out _))))
        {
            Judges.Verdicts.Add(
                "leases", $"not all are over {most} after the last of them was asked for: {Describe()}");
            return;
        }
        // These leases were granted meanwhile. A member still forwards a grant after its client has given up.
        DemandLeasesEnd(nodes);
    }
}

using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.KeyValue;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Registers.Storage;
using Synod.Simulation.Disk;
using Synod.Storage.Snapshots;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>Writes the files of a node that does not run. It takes no simulated time.</summary>
internal static class OfflineFiles
{
    private const ulong SlotsSkipped = 1_000_000_000;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LeadWithin = TimeSpan.FromSeconds(60);

    public static Action<ReadOnlyMemory<byte>, bool> OpenSnapshot(SimulatedMedium medium, Slot slot)
    {
        var (name, offset) = (SnapshotName.Of(slot), 0L);
        return (bytes, isLast) =>
        {
            Check.That(medium.AppendAside(name, offset, bytes.Span));
            offset += bytes.Length;
            if (isLast)
            {
                medium.FinishAside(name);
            }
        };
    }

    public static RegisterFiles OpenRegisters(NodeMachine machine, StoreName store, DataIdentity identity)
    {
        var now = default(Instant);
        return new RegisterFiles(
            machine.World.Options.Journal with { Identity = identity, MustExist = machine.Disk.Begun.Contains(store) },
            machine.Disk[store].Open, () => now += Tick);
    }

    /// <summary>Makes a member a cluster of its own, with the steps of <c>synod recover</c>.</summary>
    public static void Recover(NodeMachine machine)
    {
        var disk = machine.Disk;
        foreach (var log in disk.Begun.Where(static store => store.HasLog).Prepend(StoreName.Keys))
        {
            var old = disk.IdentityOf(log).Record!;
            if (QuorumRecovery.MayBeIncomplete(old))
            {
                machine.World.Verdicts.Add("ready", $"{machine} was ready, but cannot be recovered: {log}");
            }
            disk.Save(log, QuorumRecovery.Prepare(old, machine.Url, machine.Chance.Next()));
        }
        if (disk.Begun.Contains(StoreName.Registers))
        {
            var registers = OpenRegisters(
                machine, StoreName.Registers, disk.IdentityOf(StoreName.Keys).Record!.Identity);
            registers.Finish(registers.HighestRound + NodeWorldOptions.RoundsFor(NodeWorldOptions.SkippedRevisions));
        }
        var node = RunAlone(machine);
        var slot = new Slot(node.Status.ChosenUpTo.Number + SlotsSkipped);
        node.State.Store.SkipRevisions(NodeWorldOptions.SkippedRevisions);
        QuorumRecovery.WriteSnapshot(node, slot, OpenSnapshot(disk[StoreName.Keys], slot));
    }

    private static StateMachineNode RunAlone(NodeMachine machine)
    {
        var (medium, directory) = (machine.Disk[StoreName.Keys], machine.Disk.IdentityOf(StoreName.Keys));
        var (record, options, alone) = (directory.Record!, machine.World.Options, new Alone());
        var node = new KeyValueNode(
            options.Of(StoreName.Keys, record, [MemberListCodec.Read(record.MemberList)!.Members[0].ToInitial()]),
            new NodeEnvironment(
                directory, options.Journal with { Identity = record.Identity, MustExist = true }, alone, alone,
                machine.Chance.Next(), new NodeWakes(static () => { }, static () => { }, static () => { }))).Node;
        var (disk, now) = (medium.Open(), default(Instant));
        var opening = node.OpenJournal(
            disk, medium.Open(), medium.Unsynced, options.Values is null ? null : medium.Open());
        while (!opening.Step())
        {
        }
        node.Start(opening, disk);
        var copy = new LogCopy(StoreName.Keys, node);
        TurnUntil(() => copy.Check().Condition == StoreCondition.Ready
            && node.State.AppliedUpTo == node.Status.ChosenUpTo
            && node.Configuration.Number == node.Membership.List!.Number);
        node.Stop();
        TurnUntil(() => node.IsFlushed);
        return node;

        void TurnUntil(Func<bool> isDone)
        {
            do
            {
                node.CoreTurn(now += Tick);
                node.JournalTurn(now);
                node.ApplyTurn(now);
                if (node.Fault is not null || now - default(Instant) > LeadWithin)
                {
                    throw new TimeoutException($"{machine} cannot be recovered: {node.Fault ?? $"{copy.Check()}"}");
                }
            }
            while (!isDone());
        }
    }

    /// <summary>The surroundings of a node without ports and without a log.</summary>
    private sealed class Alone : IPeers, INodeObserver
    {
        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => false;

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
        {
            e = default;
            return false;
        }

        public void Refuse(NodeId peer, string reason) { }

        public void Replica(in ReplicaEvent e) { }

        public void Link(NodeId peer, bool up, string? reason) { }

        public void ClusterBootstrap(string what) { }

        public void IdentityRefused(NodeId peer, string why) { }

        public void Space(string? alarm) { }

        public void Damage(string what) { }

        public void Fault(string why) { }
    }
}

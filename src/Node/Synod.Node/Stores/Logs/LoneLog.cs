using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting.Backup;
using Synod.KeyValue;
using Synod.KeyValue.Compaction;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Paxos;

namespace Synod.Node.Stores.Logs;

/// <summary>
/// Moves the numbers of a log that is recovered alone. It writes a snapshot, not a new kind of command, so every
/// release can read the result.
/// </summary>
internal static class LoneLog
{
    /// <summary>
    /// More than the lost members can have used. It does not grow with the skipped revisions, because the index of the
    /// journal spans the gap.
    /// </summary>
    private const ulong SlotsSkipped = 1_000_000_000;

    /// <summary>A state machine takes so many slots without a command for a restore or a recovery.</summary>
    private const ulong SlotsSkippedMin = 1 << 16;

    /// <summary>A node that is alone leads within a few election timeouts, or its disk is full.</summary>
    private static readonly TimeSpan LeadWithin = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Runs the log without ports, until all that this member had accepted is applied. Then it skips its numbers. The
    /// writes that were not known to be chosen get higher ones.
    /// </summary>
    /// <param name="recovery">The member.</param>
    /// <param name="store">The log.</param>
    /// <param name="directory">Its directory.</param>
    /// <param name="create">Creates its node.</param>
    /// <param name="skip">Skips the numbers of a state whose writes are all certain.</param>
    public static async Task<StateMachineNode> RecoverAsync(
        Recovery recovery, StoreName store, NodeDirectory directory,
        Func<KeyValueOptions, NodeEnvironment, StateMachineNode> create, Action<IStateMachine, long>? skip)
    {
        var (record, offline, machine) = (directory.Record, recovery.Offline, recovery.Offline.Machine);
        var members = MemberListCodec.Read(record.MemberList)!.Members.Select(static m => m.ToInitial()).ToList();
        var options = machine.Tune(offline.Limits.Limit(new KeyValueOptions
        {
            Self = record.Node,
            ClusterId = record.ClusterId,
            Identity = record.Identity,
            Members = members,
            Group = store.Number,
            ProductVersion = machine.Version,
            Compaction = CompactionOptions.Off,
        }));
        var environment = new NodeEnvironment(
            directory.Identity, offline.JournalOf(record.Identity, record.JournalBegun), new NoPeers(),
            new LogObserver(NullLogger.Instance, members, static _ => Nothing()), machine.NextRandom(),
            new NodeWakes(Nothing, Nothing, Nothing));
        // The member can have any quota.
        var node = create(options with { StoreBytesMax = long.MaxValue }, environment);
        await LogFiles.RecoverAsync(machine, node, directory, NullLogger.Instance, default);
        var numbered = node.State.Machine as INumberedState;
        var certain = recovery.Note.Keep(store.Number, numbered?.LastNumber ?? 0);
        ApplyAll(node, new LogCopy(store, node), offline);

        var chosen = node.Status.ChosenUpTo.Number;
        var slot = new Slot(chosen + SlotsAfter(chosen, recovery, store, numbered is not null));
        var count = recovery.SkipAfter(numbered?.NumberAt(slot) ?? 0);

        // The numbers jump only once, because those of a later epoch must be higher.
        if (numbered is not null && numbered.LastNumber > certain)
        {
            numbered.MoveNumbers(certain, count);
        }
        else
        {
            skip?.Invoke(node.State.Machine, count);
        }
        (node.State.Machine as OrderedStore)?.ForgetLeaseLeader(); // The lost members can have renewed leases.
        QuorumRecovery.WriteSnapshot(node, slot, offline.OpenSnapshot(directory.Files, slot));
        return node;
    }

    /// <summary>The slots of a group are its numbers, or count for them. So they must not overtake the epoch.</summary>
    private static ulong SlotsAfter(ulong chosen, Recovery recovery, StoreName store, bool hasOwnNumbers) =>
        recovery.Bump is not null || store == StoreName.Keys ? SlotsSkipped
        : hasOwnNumbers ? SlotsSkippedMin
        : Math.Clamp((ulong)recovery.SkipAfter((long)chosen), SlotsSkippedMin, SlotsSkipped);

    private static void ApplyAll(StateMachineNode node, LogCopy copy, OfflineFiles offline)
    {
        TurnUntil(() => copy.Check().Condition == StoreCondition.Ready
            && node.State.AppliedUpTo == node.Status.ChosenUpTo
            && node.Configuration.Number == node.Membership.List!.Number);
        node.Stop();
        TurnUntil(() => node.IsFlushed);

        void TurnUntil(Func<bool> isDone)
        {
            var end = offline.Machine.Now + LeadWithin;
            do
            {
                var now = offline.Wait(); // The election waits for time, and this node has no actors to wake.
                node.CoreTurn(now);
                node.JournalTurn(now);
                node.ApplyTurn(now);
                if (node.Fault is not null || now > end)
                {
                    throw new BackupException(node.Fault ?? node.Status.NoSpace ?? copy.Check().ToString());
                }
            }
            while (!isDone());
        }
    }

    private static void Nothing()
    {
        // The loop gives all actors their turns, and looks for faults.
    }
}

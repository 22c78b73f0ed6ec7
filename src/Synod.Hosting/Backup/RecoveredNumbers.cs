using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting.Cluster;
using Synod.Hosting.Logging;
using Synod.Hosting.Threads;
using Synod.KeyValue;
using Synod.KeyValue.Compaction;
using Synod.Paxos;
using Synod.Registers;
using Synod.Storage.Disks;

namespace Synod.Hosting.Backup;

/// <summary>
/// Moves the revisions, versions and fencing tokens of a recovered member above those of the writes that were lost with
/// the other members. It writes a snapshot, not a new kind of command, so every release can read the result.
/// </summary>
public static class RecoveredNumbers
{
    /// <summary>
    /// More than the lost members can have used. It does not grow with the skipped revisions, because the index of the
    /// journal spans the gap.
    /// </summary>
    private const ulong SlotsSkipped = 1_000_000_000;

    /// <summary>A node that is alone leads within a few election timeouts, or its disk is full.</summary>
    private static readonly TimeSpan LeadWithin = TimeSpan.FromSeconds(60);

    /// <summary>Recovers a directory. If that fails or is interrupted, no node starts until it is repeated.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it a cluster of one, with <see cref="QuorumRecovery.Prepare"/>.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static Task<long> SkipAsync(LockedDirectory files, Action prepare, long revisions) =>
        SkipAsync(files, prepare, revisions, []);

    /// <summary>Recovers a directory, and also skips the numbers of further groups.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it and its groups a cluster of one.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <param name="groups">The groups with <see cref="GroupOptions.SkipNumbers"/>, and their directories.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static Task<long> SkipAsync(
        LockedDirectory files, Action prepare, long revisions,
        IEnumerable<(GroupOptions Group, LockedDirectory Files)> groups) =>
        SkipAsync(files, prepare, revisions, groups, registers: null);

    /// <summary>Recovers a directory, and also moves the versions inside the payloads of registers.</summary>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes it and its groups a cluster of one.</param>
    /// <param name="revisions">The number of revisions to skip.</param>
    /// <param name="groups">The groups with <see cref="GroupOptions.SkipNumbers"/>, and their directories.</param>
    /// <param name="registers">The change function of the registers; null if payloads contain no versions.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static async Task<long> SkipAsync(
        LockedDirectory files, Action prepare, long revisions,
        IEnumerable<(GroupOptions Group, LockedDirectory Files)> groups, IChangeFunction? registers)
    {
        ArgumentNullException.ThrowIfNull(groups);
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(prepare);
        try
        {
            var note = new RecoveryNote(files);
            prepare();
            var directory = NodeDirectory.Adopt(files);
            SkipRounds(files, directory.Record.Identity, SkippedRounds.For(revisions), registers);
            foreach (var (group, below) in groups)
            {
                var alone = await RunAloneAsync(NodeDirectory.Adopt(below), group, note, revisions)
                    .ConfigureAwait(false);
                SkipSlots(alone, below);
                (alone.State.Machine as IDisposable)?.Dispose();
            }
            var node = await RunAloneAsync(directory, group: null, note, revisions).ConfigureAwait(false);
            SkipSlots(node, files);
            note.Delete();
            return node.State.Store.CurrentRevision;
        }
        catch (Exception e) when (OfflineFiles.IsFailure(e))
        {
            throw new BackupException(e.Message, e);
        }
    }

    private static void SkipSlots(StateMachineNode node, LockedDirectory files)
    {
        var slot = new Slot(node.Status.ChosenUpTo.Number + SlotsSkipped);
        QuorumRecovery.WriteSnapshot(node, slot, OfflineFiles.OpenSnapshot(files, slot));
    }

    private static void SkipRounds(
        LockedDirectory files, DataIdentity identity, ulong rounds, IChangeFunction? function)
    {
        if (RegisterHost.MarkersOf(RegisterHostOptions.DefaultName)
            .Any(name => File.Exists(Path.Combine(files.Path, name))))
        {
            using var below = new LockedDirectory(Path.Combine(files.Path, RegisterHostOptions.DefaultName));
            var registers = OfflineFiles.OpenRegisters(below, identity, mustExist: true);
            registers.Finish(Math.Max(registers.HighestRound + rounds, registers.MoveVersions(rounds, function)));
        }
    }

    /// <summary>
    /// Runs the keys or a group without ports, until all that this member had accepted is applied. Then it skips their
    /// numbers. The writes that were not known to be chosen get higher ones.
    /// </summary>
    private static async Task<StateMachineNode> RunAloneAsync(
        NodeDirectory directory, GroupOptions? group, RecoveryNote note, long skipped)
    {
        var record = directory.Record;
        List<InitialMember> members =
            [.. MemberListCodec.Read(record.MemberList)!.Members.Select(ClusterIdentity.ToInitial)];
        var options = OfflineFiles.Limits.Limit(new KeyValueOptions
        {
            Self = record.Node,
            ClusterId = record.ClusterId,
            Identity = record.Identity,
            Members = members,
            Group = group?.Number ?? 0,
            ProductVersion = ProductVersion.Text,
            Compaction = CompactionOptions.Off,
        });
        options = options with { StoreBytesMax = long.MaxValue }; // The member can have any quota.
        var environment = new NodeEnvironment(
            directory.Identity, OfflineFiles.JournalOf(record.Identity, record.JournalBegun),
            new NoPeers(), new LogObserver(NullLogger.Instance, members, Nothing), (ulong)Random.Shared.NextInt64(),
            new NodeWakes(Nothing, Nothing, Nothing));
        var node = group is null ? new KeyValueNode(options, environment).Node : new StateMachineNode(
            options, group.Create(Directory.CreateDirectory(GroupHost.StateDirectoryIn(directory.Files.Path)).FullName),
            new StateMachineService(), environment);
        await NodeFiles.RecoverAsync(node, directory, NullLogger.Instance, default).ConfigureAwait(false);
        var numbered = node.State.Machine as INumberedState;
        var certain = note.Keep(options.Group, numbered?.LastNumber ?? 0);
        var (copy, clock) = (new LogCopy(group?.StoreName ?? StoreName.Keys, node), new MonotonicClock());
        TurnUntil(() => copy.Check().Condition == StoreCondition.Ready
            && node.State.AppliedUpTo == node.Status.ChosenUpTo
            && node.Configuration.Number == node.Membership.List!.Number);
        node.Stop();
        TurnUntil(() => node.IsFlushed);

        // The numbers jump only once, because an operator adds this jump to the bump of a later restore.
        if (numbered is not null && numbered.LastNumber > certain)
        {
            numbered.MoveNumbers(certain, skipped);
        }
        else if (group is null)
        {
            node.State.Store.SkipRevisions(skipped);
        }
        else
        {
            group.SkipNumbers?.Invoke(node.State.Machine, skipped);
        }
        return node;

        void TurnUntil(Func<bool> isDone)
        {
            var began = Stopwatch.GetTimestamp();
            do
            {
                Thread.Sleep(1); // The election waits for real time, and this node has no threads to wake.
                node.CoreTurn(clock.Now);
                node.JournalTurn(clock.Now);
                node.ApplyTurn(clock.Now);
                if (node.Fault is not null || Stopwatch.GetElapsedTime(began) > LeadWithin)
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

    private static void Nothing(string fault) => Nothing();

    private sealed class NoPeers : IPeers
    {
        public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) => false;

        public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
        {
            e = default;
            return false;
        }

        public void Refuse(NodeId peer, string reason) => Nothing();
    }
}

using System.Diagnostics.Metrics;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.Node.Limits;
using Synod.Node.Logging;

namespace Synod.Hosting.Metrics;

/// <summary>
/// The node's metrics under Synod's own names. All values are read when <c>/metrics</c> is requested.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private readonly Meter _meter;

    /// <param name="store">The node. It must be started.</param>
    /// <param name="observer">Counts events of the node.</param>
    /// <param name="scope">See <see cref="Http.HttpHost.MeterScope"/>.</param>
    public NodeMetrics(KeyValueNode store, LogObserver observer, object scope)
    {
        var node = store.Node;
        _meter = new Meter(new MeterOptions("Synod.Engine") { Scope = scope });
        Consensus(node, observer);
        Store(store, observer);
        Storage(node);
        _meter.CreateObservableGauge(
            "synod_queue_length", () => QueuesOf(node), description: "The length of each queue.");
    }

    internal void AddShares(MemoryLedger ledger)
    {
        Gauge("synod_memory_bytes", "The memory that the node divides.", () => ledger.MemoryBytes);
        _meter.CreateObservableGauge(
            "synod_memory_share_bytes", () => ledger.Entries.Select(static entry => Of(entry, entry.Share.BytesMax)),
            description: "The limit of each share of the memory.");
        _meter.CreateObservableGauge(
            "synod_memory_share_used_bytes",
            () => ledger.Entries.Where(static entry => entry.Share.Used is not null)
                .Select(static entry => Of(entry, entry.Share.Used!())),
            description: "The used bytes of the shares that count them.");

        static Measurement<long> Of(MemoryLedger.Entry entry, long bytes) =>
            new(bytes, new("part", entry.Part), new KeyValuePair<string, object?>("purpose", entry.Purpose));
    }

    /// <summary>Only <see cref="CommandPauses.LongCommands"/> is read from the states, so no turn is needed.</summary>
    internal void AddLongWrites(
        StateMachineNode keys, IReadOnlyDictionary<string, StateMachineNode> groups, bool areRefused)
    {
        Gauge("synod_long_writes_refused", "1 if this node refuses long writes.", () => areRefused ? 1 : 0);
        _meter.CreateObservableCounter(
            "synod_long_writes_total",
            () => groups.Prepend(new(StoreName.Keys.Text, keys)).SelectMany(static store =>
                store.Value.State.Machine is IPausingStateMachine { Pauses.LongCommands: var count }
                    ? [new Measurement<long>(count, new KeyValuePair<string, object?>("store", store.Key))]
                    : Array.Empty<Measurement<long>>()),
            description: "Applied writes with the work of more than about 50 ms, by store.");
    }

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private void Consensus(StateMachineNode node, LogObserver observer)
    {
        var self = node.Status.Self;
        Gauge("synod_is_leader", "1 while this node leads.", () => node.Status.Leader == self ? 1 : 0);
        Gauge("synod_has_leader", "1 while this node knows a leader.", () => node.Status.Leader.Number == 0 ? 0 : 1);
        Gauge("synod_is_serving", "1 while this node accepts requests.", () => node.Status.Serving ? 1 : 0);
        Gauge("synod_ballot_round", "The round of the highest promised ballot.", () => (long)node.Status.Ballot.Round);
        Gauge(
            "synod_chosen_slot", "All slots up to this one are chosen.", () => (long)node.Status.ChosenUpTo.Number);
        Gauge(
            "synod_applied_slot", "All slots up to this one are applied.",
            () => (long)node.Status.AppliedUpTo.Number);
        Counter(
            "synod_leader_changes_total", "How often this node began to lead or to follow another leader.",
            () => observer.LeaderChanges);
        Counter("synod_campaigns_total", "How often this node tried to lead.", () => observer.Campaigns);
        Counter(
            "synod_strange_messages_total", "Dropped messages that no correct member sends.",
            () => observer.StrangeMessages);
        Counter("synod_malformed_packets_total", "Malformed packets.", () => node.Counters.MalformedPackets);
        Counter(
            "synod_dropped_packets_total", "Packets that were dropped because a queue was full.",
            () => node.Counters.DroppedPackets);
        _meter.CreateObservableGauge(
            "synod_peer_round_trip_seconds",
            () => node.Members.Where(member => member.Id != self).Select(member => new Measurement<double>(
                node.RoundTripOf(member.Id).TotalSeconds, new KeyValuePair<string, object?>("peer", member.Name))),
            description: "The last round trip to each peer.");
    }

    private void Store(KeyValueNode node, LogObserver observer)
    {
        Gauge("synod_store_revision", "The store's revision on this node.", () => node.Figures.Revision);
        Gauge("synod_store_keys", "The number of keys on this node.", () => node.Figures.Keys);
        Gauge("synod_leases", "The number of leases.", () => node.Figures.Leases);
        Counter(
            "synod_leases_expired_total", "Leases that expired since this node started.",
            () => node.Figures.LeasesExpired);
        _meter.CreateObservableGauge(
            "synod_alarms", () => AlarmsOf(observer), description: "Active alarms of the cluster, by kind.");
    }

    private void Storage(StateMachineNode node)
    {
        Gauge(
            "synod_disk_full", "1 while this node refuses writes because its disk is full.",
            () => node.Status.NoSpace is null ? 0 : 1);
        Counter("synod_journal_records_total", "Records written to the journal.", () => node.Counters.RecordsWritten);
        Counter("synod_journal_batches_total", "Batches written to the journal.", () => node.Counters.BatchesWritten);
        Counter("synod_journal_syncs_total", "Synced writes of the journal.", () => node.Journal?.SyncTimes.Count ?? 0);
        _meter.CreateObservableCounter(
            "synod_journal_sync_seconds_total", () => node.Journal?.SyncTimes.Sum.TotalSeconds ?? 0,
            description: "The time of all synced writes.");
        Gauge("synod_journal_segments", "Segment files of the journal.", () => node.Journal?.Segments ?? 0);
        Counter(
            "synod_journal_segments_removed_total", "Segment files that a snapshot has replaced.",
            () => node.Journal?.SegmentsRemoved ?? 0);
        Counter("synod_snapshots_taken_total", "Snapshots of this node's state.", () => node.Snapshots?.Taken ?? 0);
        Counter("synod_snapshots_received_total", "Snapshots from peers.", () => node.Snapshots?.Received ?? 0);
        Gauge(
            "synod_snapshot_last_slot", "The last slot in the newest snapshot.",
            () => (long)(node.Snapshots?.Newest.Slot.Number ?? 0));
        Gauge(
            "synod_snapshot_last_bytes", "The size of the newest snapshot.", () => node.Snapshots?.Newest.Bytes ?? 0);
        _meter.CreateObservableGauge(
            "synod_snapshot_last_seconds", () => node.Snapshots?.LastTook.TotalSeconds ?? 0,
            description: "The time that it took to write or receive the newest snapshot.");
    }

    /// <summary>
    /// Returns 0 for every kind without an alarm, so that an alert can be tested before the first one.
    /// </summary>
    private static IEnumerable<Measurement<long>> AlarmsOf(LogObserver observer)
    {
        var raised = observer.AlarmsRaised;
        return Enum.GetValues<AlarmKind>().Where(kind => kind != AlarmKind.None).Select(kind => new Measurement<long>(
            raised.Count(alarm => alarm.Kind == kind),
            new KeyValuePair<string, object?>("alarm", kind.ToString().ToUpperInvariant())));
    }

    private static IEnumerable<Measurement<long>> QueuesOf(StateMachineNode node)
    {
        var queues = node.Queues;
        return
        [
            Queue("writes", queues.Writes), Queue("reads", queues.Reads), Queue("direct", queues.Direct),
            Queue("apply", queues.ApplyBatches), Queue("under_way", queues.UnderWay), Queue("held", queues.HeldPackets),
        ];
    }

    private static Measurement<long> Queue(string name, long length) =>
        new(length, new KeyValuePair<string, object?>("queue", name));

    private void Gauge(string name, string description, Func<long> value) =>
        _meter.CreateObservableGauge(name, value, description: description);

    private void Counter(string name, string description, Func<long> value) =>
        _meter.CreateObservableCounter(name, value, description: description);
}

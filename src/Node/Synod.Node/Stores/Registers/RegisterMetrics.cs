using System.Diagnostics.Metrics;
using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>The metrics of a node's registers. All values are read when <c>/metrics</c> is requested.</summary>
internal static class RegisterMetrics
{
    public static void Publish(RegisterNode node, Meter meter)
    {
        var counters = node.Counters;
        Gauge(
            "synod_register_is_serving", "1 while this node accepts requests for registers.",
            () => node.IsServing ? 1 : 0);
        Gauge("synod_register_count", "Registers on this node, deleted ones included.", () => node.Count);
        Gauge("synod_register_memory_bytes", "The memory of the registers.", () => node.Bytes);
        Gauge(
            "synod_register_memory_limit_bytes", "The lowest limit of all members for the registers.",
            () => node.BytesMaxOfCluster);
        Gauge("synod_register_requests", "Requests in progress.", () => node.RequestsInProgress);
        Counter("synod_register_changes_total", "Changes that have ended with an outcome.", () => counters.Changes);
        Counter("synod_register_reads_total", "Reads that have ended with a result.", () => counters.Reads);
        Counter(
            "synod_register_reads_written_back_total", "Reads that had to write the value back.",
            () => counters.ReadsWrittenBack);
        Counter(
            "synod_register_transactions_total", "Requests on several registers that have ended with a result.",
            () => counters.Transactions);
        Counter(
            "synod_register_recoveries_total",
                "Attempts to end a transaction whose coordinator seemed to have stopped.",
            () => counters.Recoveries);
        Counter("synod_register_rounds_total", "Rounds that this node has completed.", () => counters.Rounds);
        Counter(
            "synod_register_rounds_prepared_total", "Rounds whose ballot an earlier round had prepared.",
            () => counters.RoundsPrepared);
        Counter(
            "synod_register_conditional_accepts_total", "Attempts that sent both phases in one message.",
            () => counters.ConditionalAccepts);
        Counter(
            "synod_register_refusals_total", "Attempts that acceptors have refused.", () => counters.Refusals);
        Counter(
            "synod_register_forwarded_total", "Changes that were forwarded to the owner of their key.",
            () => counters.Forwarded);
        Counter(
            "synod_register_removed_total", "Deleted registers that this node has removed from the cluster.",
            () => counters.Removed);
        Counter(
            "synod_register_unknown_total", "Changes whose outcome is unknown to their clients.",
            () => counters.Unknown);
        Counter("synod_register_failed_total", "Requests that have failed for another reason.", () => counters.Failed);
        Counter(
            "synod_register_packets_refused_total", "Malformed packets, and packets of another configuration.",
            () => counters.PacketsRefused);
        Counter(
            "synod_register_packets_dropped_total", "Packets without a connection or space in a queue.",
            () => counters.PacketsDropped);

        void Gauge(string name, string description, Func<long> value) =>
            meter.CreateObservableGauge(name, value, description: description);

        void Counter(string name, string description, Func<long> value) =>
            meter.CreateObservableCounter(name, value, description: description);
    }
}

using System.Diagnostics.Metrics;
using Synod.Node.Logging;
using Synod.Node.Stores;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;
using Synod.Simulation.Disk;

namespace Synod.Simulation.WholeNodes.Services;

/// <summary>
/// Reads the metrics and the log of every node, and compares them with what the simulator knows. Dispose it, because
/// the runtime keeps all meters of the process.
/// </summary>
internal sealed class Monitoring(NodeWorld world, Transfers transfers) : IDisposable
{
    private static readonly TimeSpan ScrapeEvery = TimeSpan.FromMilliseconds(700);

    /// <summary>What a missing argument or a missing <c>ToString</c> leaves in a line.</summary>
    private static readonly string[] Leftovers = ["(null)", "{", "`1", "Synod.Paxos.", "Synod.Engine."];

    private readonly List<(NodeProcess Process, Meters Meters)> _measured = [];
    private readonly Dictionary<(NodeProcess Process, string Name), long> _counters = [];

    public void Start()
    {
        world.Logged += JudgeLine;
        world.Opened += process =>
        {
            _measured.Add((process, process.Life.Measure(scope: process)));
            new GroupNodes(process.Life.Stores).Measure(_measured[^1].Meters.Create("Synod.Engine"));
        };
        world.Routines.Start(async () =>
        {
            while (true)
            {
                await world.Routines.DelayAsync(ScrapeEvery);
                foreach (var machine in world.Machines.Where(static each => each.Process is { IsServing: true }))
                {
                    Judge(machine.Process!);
                }
            }
        });
    }

    /// <summary>The present value of each metric of a process, summed over its labels.</summary>
    public static Dictionary<string, long> Scrape(NodeProcess process)
    {
        Dictionary<string, long> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == process)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => values[instrument.Name] = values.GetValueOrDefault(instrument.Name) + value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    public void Dispose() => _measured.ForEach(static each => each.Meters.Dispose());

    private void Judge(NodeProcess process)
    {
        var (values, (begun, done)) = (Scrape(process), transfers.RequestsAt(process));
        var stoppedGroups = process.CountOf(nameof(NodeLog.GroupStopped));
        var hasStopped =
            process.Fault is not null || stoppedGroups + process.CountOf(nameof(RegisterLog.RegistersStopped)) > 0;
        var voters = process.Keys.Node.Membership.List?.Voters.Voters.Count ?? 0;
        foreach (var (name, value) in values)
        {
            var (least, most) = name switch
            {
                "synod_register_transactions_total" => (done, begun),
                "synod_groups_stopped" => (Math.Min(stoppedGroups, 1), stoppedGroups),
                "synod_groups_disk_full" => (0, process.Machine.Disk.IsCrowded ? 1 : 0),
                "synod_node_ready" => (0, hasStopped ? 0 : 1),
                "synod_node_failures_tolerated" => (0, Math.Max(0, voters - 1) / 2),
                "synod_damaged_files_total" => (process.CountOf(nameof(JournalLog.JournalDamaged)), long.MaxValue),
                _ => (_counters.GetValueOrDefault((process, name)), long.MaxValue),
            };
            if (value < least || value > most)
            {
                world.Verdicts.Add("metrics", $"{name} is {value} on {process.Machine}, outside {least} to {most}");
            }
            _counters[(process, name)] = name.EndsWith("_total", StringComparison.Ordinal) ? value : 0;
        }
    }

    /// <summary>The line about a fault can have a stack trace.</summary>
    private void JudgeLine(NodeProcess process, string line)
    {
        if (!line.Contains(SimulatedDisk.FaultText, StringComparison.Ordinal)
            && (line.Any(char.IsControl) || Leftovers.Any(text => line.Contains(text, StringComparison.Ordinal))))
        {
            world.Verdicts.Add("log", $"{process.Machine} logs: {line}");
        }
    }
}

using Microsoft.Extensions.Logging;
using Synod.Engine.Lifecycle;
using Synod.Node.Cluster;
using Synod.Node.Machines;

namespace Synod.Node.Stores;

/// <summary>What the <see cref="JournalWatch"/> of each store reports to. Any thread may use it.</summary>
internal sealed class NodeJournals(Machine machine, ProgressLinks progress, ILogger log)
{
    private long _damageFound;

    /// <summary>One bit for the number of each store.</summary>
    private ulong _damaged;

    public Machine Machine => machine;

    public ProgressLinks Progress => progress;

    public ILogger Log => log;

    /// <summary>The damaged files that the running node has found.</summary>
    public long DamageFound => Volatile.Read(ref _damageFound);

    public void CountDamage() => Interlocked.Increment(ref _damageFound);

    public void SetDamaged(StoreName store, bool isDamaged)
    {
        var bit = 1UL << (int)store.Number;
        _ = isDamaged ? Interlocked.Or(ref _damaged, bit) : Interlocked.And(ref _damaged, ~bit);
    }

    public void Measure(Meters meters)
    {
        var meter = meters.Create("Synod.Hosting");
        meter.CreateObservableCounter(
            "synod_damaged_files_total", () => DamageFound,
            description: "Damaged journal, snapshot and identity files that the running node has found.");
        meter.CreateObservableGauge(
            "synod_journals_damaged", () => (long)ulong.PopCount(Volatile.Read(ref _damaged)),
            description: "Stores whose journal is damaged and not yet repaired.");
    }
}

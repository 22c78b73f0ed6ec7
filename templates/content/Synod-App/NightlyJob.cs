using Synod;
using Synod.Client;

namespace AppNamespace;

/// <summary>Runs once each night, on one instance. The console shows its last and its next run.</summary>
public sealed class NightlyJob(Replicated<OrderState> orders, IKeys keys) : IScheduledJob
{
    public const string Key = "reports/nightly";

    public async Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
    {
        var count = await orders.ReadAsync(state => state.Orders.Count, cancellationToken);

        // With IfHeld, a run that was suspended cannot overwrite the report of a later one.
        var report = new KeyTransaction().IfHeld(run.Lock).Put(Key, $"orders: {count}, counted by {run.Id}");
        await keys.CommitAsync(report, cancellationToken);
    }
}

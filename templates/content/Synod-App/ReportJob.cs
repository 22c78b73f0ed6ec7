using Synod;
using Synod.Client;

namespace AppNamespace;

/// <summary>Runs on one instance. If that one dies, another one begins within about ten seconds.</summary>
public sealed class ReportJob(SynodNode node, Replicated<OrderState> orders, IKeys keys) : ILeaderElected
{
    public const string Key = "reports/orders";

    public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        while (true)
        {
            var count = await orders.ReadAsync(state => state.Orders.Count, stoppingToken);

            // With IfHeld, a former leader that was suspended cannot overwrite the report of its successor.
            var report = new KeyTransaction().IfHeld(leadership).Put(Key, $"orders: {count}, counted by {node.Name}");
            await keys.CommitAsync(report, stoppingToken);
            await Task.Delay(TimeSpan.FromSeconds(2), stoppingToken);
        }
    }
}

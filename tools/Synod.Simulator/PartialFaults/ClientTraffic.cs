using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Redis;

namespace Synod.Simulator.PartialFaults;

/// <summary>
/// The clients during a fault. They use sound members, or follow the sentinels. They do not wait for each other, so a
/// slow cluster gets no less work.
/// </summary>
internal sealed class ClientTraffic(JudgedCluster cluster, Combination combination)
{
    private const int RequestsMax = 120;
    private const int PipelinesMax = 45;
    private const int PipelineKeys = 800;

    private static readonly TimeSpan RequestEvery = TimeSpan.FromMilliseconds(250);

    private bool _isStopped;

    public void Stop() => _isStopped = true;

    public async Task RunAsync(ActiveFault fault)
    {
        foreach (var number in Enumerable.Range(0, RequestsMax).TakeWhile(_ => !_isStopped))
        {
            var member = cluster.Running().MaxBy(fault.Spares)!;
            cluster.World.Routines.Start(() => SendAsync(member, number));
            await cluster.World.Routines.DelayAsync(RequestEvery);
        }
    }

    private async Task SendAsync(NodeMachine member, int number)
    {
        var entry = combination.Busy == StoreName.Registers ? await cluster.Redis.MasterAsync(member) : member;
        switch (combination.Traffic)
        {
            case Traffic.Reads:
                // The first writes are a short one of each store.
                var stored = cluster.Client.Acknowledged[number % Combination.Stores.Length];
                await cluster.Client.FindsAsync(member, stored);
                break;
            case Traffic.LongWrites:
                await cluster.Client.WriteAsync(entry, combination.Busy, StoreClient.LongBytes);
                break;
            case Traffic.ManyKeys when entry is not null && number < PipelinesMax:
                var commands = Enumerable.Range(number * PipelineKeys, PipelineKeys)
                    .SelectMany(static key => RespReply.Encode(["SET", $"k{key}", "1"]));
                await cluster.Redis.SendPipelineAsync(entry, [.. commands]);
                break;
        }
    }
}

using Synod.Blobs.Metadata;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Host;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// The registers of a rate limiter, which live for half a second, and of sessions, which live for minutes. It judges
/// that a session ends in time, and that ended keys are freed.
/// </summary>
internal sealed class ExpiringKeys(ClusterLife life, Chance chance)
{
    private const int LimiterEveryMilliseconds = 200;

    /// <summary>The sessions, and the registers of the other clients.</summary>
    private const int LiveKeysMax = 64;

    private static readonly TimeSpan LimiterLife = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FreedWithin = TimeSpan.FromMinutes(1);

    /// <summary>What the manual adds to a time to live for a stop of all nodes, beside 1 % for the clocks.</summary>
    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(10);

    private int _serial;

    private Routines Routines => life.World.Routines;

    public async Task RunAsync()
    {
        for (; ; await Routines.DelayAsync(LimiterEveryMilliseconds))
        {
            if (life.Pick(StoreName.Registers, chance) is { } store)
            {
                var key = $"expiring-{++_serial}";
                Routines.Start(chance.OneIn(50)
                    ? () => RunSessionAsync(store, key)
                    : () => PlainWrites.WriteAsync(store, key, [1], LimiterLife));
            }
        }
    }

    public void JudgeSize(NodeMachine machine)
    {
        if (machine.Process!.Find(StoreName.Registers) is RegisterStore { Node.Count: var count }
            && count > LiveKeysMax + (FreedWithin.TotalMilliseconds / LimiterEveryMilliseconds))
        {
            life.World.Verdicts.Add("size", $"{machine} has {count} registers, and at most {LiveKeysMax} are alive");
        }
    }

    private async Task RunSessionAsync(HostedStore store, string key)
    {
        var (timeToLive, began) = (TimeSpan.FromSeconds(chance.Between(20, 180)), life.Now);
        if (!await PlainWrites.WriteAsync(store, key, [1], timeToLive))
        {
            return;
        }
        var latest = life.Now + (timeToLive * (1 + life.World.Options.Registers.ClockDriftMax)) + LateMax;
        await DelayUntilAsync(began + (timeToLive * 0.95));
        if (!await ExistsAsync(key) && life.Now < began + timeToLive)
        {
            life.World.Verdicts.Add("time", $"{key} has ended after {life.Now - began}, and had {timeToLive}");
        }
        await DelayUntilAsync(latest);
        if (await ExistsAsync(key))
        {
            life.World.Verdicts.Add("time", $"{key} exists after {life.Now - began}, and had {timeToLive}");
        }
    }

    private Task DelayUntilAsync(Instant end) => Routines.DelayAsync(end > life.Now ? end - life.Now : TimeSpan.Zero);

    private async Task<bool> ExistsAsync(string key)
    {
        for (; ; await Routines.DelayAsync(100))
        {
            if (life.Pick(StoreName.Registers, chance) is RegisterStore store
                && await NodeClients.AwaitAsync(store.Process, StoreCalls.TryAsync(async () =>
                    new Answer((await new RegisterCalls(store.Node).ReadAsync(key)).Payload is null ? 0UL : 1)))
                    is { } answer)
            {
                return answer.Value == 1;
            }
        }
    }
}

using Synod.Api.Redis.Changes;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulator.PartialFaults;

/// <summary>Whole nodes with all stores and the timers of the product, as operator and judges reach them.</summary>
internal sealed class JudgedCluster
{
    /// <summary>The time in which a store must answer.</summary>
    public static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    public JudgedCluster(ulong seed, Combination fault)
    {
        Chance = new Chance(seed ^ 0xFA17);
        var group = GroupClient.Of(fault.Group);
        World = new NodeWorld(seed, options: new NodeWorldOptions
        {
            HasTree = true,
            OwnGroup = group.Code,
            Function = new RedisChanges(),
            Machines = fault.Members,
            Founders = fault.Stage == Stage.Growing ? 1 : fault.Members,
            Journal = new()
            {
                SegmentBytes = 4 << 20,
                BatchBytesMax = 2 << 20,
                WriteBytesMax = 3 << 20,
                // Long values then fill the queues before a disk that hangs, as they do under a real load.
                GatheredBytesMax = fault.Traffic == Traffic.LongWrites ? 256 << 10 : 2 << 20,
            },
            Snapshots = fault.TrimsLogs ? new() { EveryDecrees = 20, TailDecrees = 4 } : new(),
        });
        World.Stores.AddRange(Combination.Stores[1..]);
        Tools = new OperatorTools(World, Chance.Fork());
        Redis = new RedisPorts(World);
        Client = new StoreClient(Redis, group, Chance.Fork());
        if (fault.Place == Place.Files)
        {
            foreach (var machine in World.Machines)
            {
                machine.Mounts[fault.Directory] = new();
            }
        }
    }

    public NodeWorld World { get; }

    public Chance Chance { get; }

    public OperatorTools Tools { get; }

    public RedisPorts Redis { get; }

    public StoreClient Client { get; }

    public Instant Now => World.Scheduler.Now;

    /// <summary>The members that the operator has not stopped, in a random order.</summary>
    public List<NodeMachine> Running() => Tools.Shuffled().FindAll(static member => member.IsOn);

    /// <summary>What the status page of a member shows; null if its process does not run.</summary>
    public async Task<NodeState?> StatusAsync(NodeMachine member)
    {
        if (member.Reachable is not { } process)
        {
            return null;
        }
        var status = process.CallAsync<NodeState>(static async life => await life.Health.ProveAsync());
        if (await Task.WhenAny(status, World.Routines.DelayAsync(AnswerWithin)) != status)
        {
            Complain("status", $"{member} does not answer");
        }
        var state = await status;
        member.Say($"reports {state?.FailuresTolerated} failures, and is {state}");
        return state;
    }

    public Task DelayUntilAsync(Instant end) => World.Routines.DelayAsync(end > Now ? end - Now : TimeSpan.Zero);

    /// <summary>Repeats a request, one attempt at a time. Returns whether one has succeeded in time.</summary>
    public async Task<bool> SucceedsAsync(TimeSpan limit, Func<Task<bool>> attempt)
    {
        for (var end = World.Routines.DelayAsync(limit); !end.IsCompleted; await World.Routines.DelayAsync(RetryAfter))
        {
            var running = attempt();
            if (await Task.WhenAny(running, end) == running && await running)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Each store has ten seconds for a short and a long write together. A client tries the members in turn. The long
    /// writes follow each other, because the promise is for one store, and they would share a slow link.
    /// </summary>
    public async Task RequireWritesAsync(string rule, string when, IReadOnlyList<NodeMachine> members)
    {
        var end = Now + AnswerWithin;
        var timesLeft = await Task.WhenAll(Combination.Stores.Select(async store =>
        {
            await RequireAsync(store, StoreClient.ShortBytes, AnswerWithin);
            return end > Now ? end - Now : TimeSpan.Zero;
        }));
        foreach (var (store, left) in Combination.Stores.Zip(timesLeft))
        {
            await RequireAsync(store, StoreClient.LongBytes, left);
        }

        async Task RequireAsync(StoreName store, int bytes, TimeSpan limit)
        {
            var attempts = 0;
            if (!await SucceedsAsync(limit, () => Client.WriteAsync(members[attempts++ % members.Count], store, bytes)))
            {
                Complain(rule, $"{store} answers no write of {bytes} bytes {when}");
            }
        }
    }

    public void Complain(string rule, string what) => World.Verdicts.Add(rule, $"{what}: {World.Describe()}");
}

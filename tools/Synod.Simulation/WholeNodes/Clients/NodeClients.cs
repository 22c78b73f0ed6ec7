using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Clients;

/// <summary>
/// The clients of all stores. Each request goes to any node that runs, also to a clone or a removed member. In each
/// store, key 0 is a lock, and the last keys are written only once.
/// </summary>
internal sealed class NodeClients(NodeWorld world, Chance chance)
{
    public const int Keys = 8;

    private const int BusyKeys = 6;
    private const ulong ClientsPerStore = 2;

    private readonly List<KeyJudge> _keys = [];
    private readonly SortedList<uint, Instant> _lastWriteBegan = [];
    private ulong _serial;
    private int _busy;

    public IReadOnlyList<KeyJudge> AllKeys => _keys;

    /// <summary>The origin of the only cluster that may answer; null until the first answer of a new one.</summary>
    public ulong? Origin { get; set; }

    /// <summary>Whether the clients begin no further request.</summary>
    public bool Rest { get; set; }

    public bool AreIdle => _busy == 0;

    public int Writes { get; private set; }

    public void Start(StoreName store)
    {
        var keys = Enumerable.Range(0, Keys).Select(key => new KeyJudge(store, (byte)key, world.Verdicts)).ToList();
        _keys.AddRange(keys);
        _lastWriteBegan[store.Number] = default;
        for (var number = 1UL; number <= ClientsPerStore; number++)
        {
            var (client, draws) = (number, chance.Fork());
            world.Routines.Start(() => RunAsync(client, keys, draws));
        }
    }

    /// <summary>The stores that have acknowledged no write that began after an instant.</summary>
    public IEnumerable<StoreName> StalledSince(Instant since) =>
        world.Stores.Prepend(StoreName.Keys).Where(store => _lastWriteBegan[store.Number] < since);

    public Task<Answer?> ReadAsync(KeyJudge key, NodeMachine at) =>
        CallAsync(key, at, store => StoreCalls.ReadAsync(store, key.Key));

    /// <returns>Whether the write was acknowledged.</returns>
    public async Task<bool> SwapAsync(KeyJudge key, NodeMachine at, ulong expected, ulong holder = 0)
    {
        var swap = new Swap(key.Key, expected, KeyJudge.After(expected, ++_serial, holder));
        var began = world.Scheduler.Now;
        if ((await CallAsync(key, at, store => StoreCalls.SwapAsync(store, swap)))?.Value != swap.Value)
        {
            return false;
        }
        Writes++;
        _lastWriteBegan[key.Store.Number] = new[] { began, _lastWriteBegan[key.Store.Number] }.Max();
        return true;
    }

    /// <summary>The result of a request; null if the process ends first.</summary>
    public static async Task<T?> AwaitAsync<T>(NodeProcess process, Task<T?> request)
        where T : class => await Task.WhenAny(request, process.Ended) == request ? await request : null;

    private async Task RunAsync(ulong client, List<KeyJudge> keys, Chance draws)
    {
        while (true)
        {
            await world.Routines.DelayAsync(draws.Between(20, world.Options.ClientPauseMillisecondsMax));
            var nodes = world.Machines.Where(static machine => machine.Reachable is not null).ToList();
            if (!Rest && nodes.Count > 0)
            {
                _busy++;
                var (key, node) = (keys[draws.OneIn(3) ? 0 : draws.Below(Keys)], draws.Pick(nodes));
                await (key.Key == 0 ? LockAsync(key, client, node, draws) : WriteAsync(key, node));
                _busy--;
            }
        }
    }

    private async Task WriteAsync(KeyJudge key, NodeMachine at)
    {
        if (await ReadAsync(key, at) is { } found && (key.Key < BusyKeys || found.Value == 0))
        {
            await SwapAsync(key, at, found.Value);
        }
    }

    /// <summary>After a request with an unknown outcome, the lock can still name this client.</summary>
    private async Task LockAsync(KeyJudge key, ulong client, NodeMachine at, Chance draws)
    {
        if (await ReadAsync(key, at) is { } found && KeyJudge.HolderIn(found.Value) is var holder
            && (holder == 0 || holder == client) && await SwapAsync(key, at, found.Value, client))
        {
            key.Acquired(client);
            var held = key.Newest;
            await world.Routines.DelayAsync(draws.Between(0, 200));
            key.Releases();
            await SwapAsync(key, at, held);
        }
    }

    private async Task<Answer?> CallAsync(KeyJudge key, NodeMachine at, Func<StoreAt, Task<Answer?>> call)
    {
        if (at.Reachable is not { } process || process.Find(key.Store) is not { } store)
        {
            return null;
        }
        var (before, fault) = ((key.Newest, key.Token), process.Fault);
        if (await AwaitAsync(process, call(store)) is not { } answer)
        {
            return null;
        }
        world.Scheduler.Note(TraceKind.Ended, (ulong)at.Index, answer.Value);
        if (world.Scheduler.IsRead)
        {
            world.Scheduler.Say($"{at} answers: {key} is {answer.Value:x}, token {answer.Token}");
        }
        if (fault is not null)
        {
            world.Verdicts.Add("stopped", $"{at} answers for {key.Store}, although it has stopped: {fault}");
        }
        if (process.Keys.Node.Membership.List?.Origin is var origin && origin != (Origin ??= origin))
        {
            world.Verdicts.Add("one cluster", $"{at} answers for {key.Store} as a member of another cluster");
        }
        key.Take(answer, before, at);
        return answer;
    }
}

using Synod.Simulator.Apis;

namespace Synod.Simulator.Growth;

/// <summary>Runs one suite on one cluster, and adds a cost to each row.</summary>
internal sealed class GrowthRun(Suite suite, int[] sizes, Dictionary<string, List<long[]>> rows)
{
    public const int Factor = 10;

    private const string IdleHour = "An idle hour";
    private const string Restart = "A restart";

    /// <summary>The cheapest repetition counts, because a heartbeat or a snapshot can fall into another.</summary>
    private const int Repetitions = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly MeteredCluster _cluster = new(suite);

    /// <summary>The result has only types of .NET, because it leaves the <see cref="CountingProduct"/>.</summary>
    /// <returns>
    /// For each row, its cost at the small sizes, and then with each dimension enlarged. An operation without a probe
    /// has no costs.
    /// </returns>
    public static Dictionary<string, List<long[]>> Measure(string name)
    {
        var create = Suite.All[name];
        var small = Array.ConvertAll(create().Dimensions, static dimension => dimension.Size);
        var rows = new Dictionary<string, List<long[]>>();
        new GrowthRun(create(), small, rows).Run(listsOperations: true);
        for (var dimension = 0; dimension < small.Length; dimension++)
        {
            int[] large = [.. small];
            large[dimension] *= Factor;
            new GrowthRun(create(), large, rows).Run(listsOperations: false);
        }
        return rows;
    }

    public static bool IsPeriod(string row) => Probe.OperationOf(row) is IdleHour or Restart;

    private void Run(bool listsOperations)
    {
        var world = _cluster.World;
        CapturedThreadPool.Run(world.Scheduler, () => world.Run(async () =>
        {
            await MeasureAsync();
            if (listsOperations)
            {
                foreach (var name in (await suite.OperationsAsync()).Except([.. rows.Keys.Select(Probe.OperationOf)]))
                {
                    rows.Add(name, []);
                }
            }
        }));
        if (world.Violations.Count > 0)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, world.Violations));
        }
    }

    private async Task MeasureAsync()
    {
        await suite.FoundAsync(_cluster);
        await _cluster.RestAsync(); // The members announce their versions.
        await RunAsync("Filling", () => suite.FillAsync(_cluster, sizes));

        await _cluster.IdleAsync(); // The first pass after the writes belongs to them.
        AddInParts(IdleHour, await _cluster.CountAsync(_cluster.IdleForAnHourAsync));
        AddInParts(Restart, await _cluster.CountAsync(_cluster.RestartAsync));
        foreach (var probe in suite.Probes())
        {
            await RunAsync(probe.Name, async () => Add(probe.Name, await CountAsync(probe)));
        }
    }

    private async Task<long[]> CountAsync(Probe probe)
    {
        var costs = new List<long[]>();
        while (costs.Count < (probe.RunsOnce ? 1 : Repetitions))
        {
            await (probe.PrepareAsync?.Invoke() ?? Task.CompletedTask);
            costs.Add(await _cluster.CountAsync(probe.RunAsync));
        }
        return [.. Enum.GetValues<Counter>().Select(counter => costs.Min(cost => cost[(int)counter]))];
    }

    private async Task RunAsync(string name, Func<Task> work)
    {
        try
        {
            await work().WaitAsync(Patience, _cluster.Time);
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            throw new InvalidOperationException($"{name} fails at the sizes {string.Join(", ", sizes)}.", e);
        }
    }

    /// <summary>A member must read its own data at times. That would hide traffic that grows without need.</summary>
    private void AddInParts(string name, long[] cost)
    {
        var traffic = new long[cost.Length];
        traffic[(int)Counter.SentBytes] = cost[(int)Counter.SentBytes];
        cost[(int)Counter.SentBytes] = 0;
        Add($"{name}, traffic", traffic);
        Add($"{name}, local work", cost);
    }

    private void Add(string name, long[] cost)
    {
        rows.TryAdd(name, []);
        rows[name].Add(cost);
    }
}

using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Growth.Suites;

namespace Synod.Simulator.Growth;

/// <summary>A column of the table: something that a store can have many of, and the smaller number of them.</summary>
internal sealed record Dimension(string Name, int Size);

/// <summary>The data and the requests of one API. An instance serves one cluster.</summary>
internal abstract class Suite
{
    /// <summary>The suites by their headings in the table.</summary>
    public static OrderedDictionary<string, Func<Suite>> All { get; } = new()
    {
        ["etcd"] = static () => new EtcdSuite(),
        ["Redis"] = static () => new RedisSuite(),
        ["S3"] = static () => new S3Suite(),
        ["Three copies"] = static () => new ThreeCopiesSuite(),
        ["ZooKeeper"] = static () => new ZooKeeperSuite(),
        ["ZODB"] = static () => new ZeoSuite(),
        ["ZeroMQ"] = static () => new ZeroMqSuite(),
        ["Typed state"] = static () => new TypedSuite(),
    };

    public abstract Dimension[] Dimensions { get; }

    /// <summary>The stores beside the keys.</summary>
    public virtual StoreName[] Stores => [];

    public virtual NodeWorldOptions Options => new();

    public virtual Task FoundAsync(MeteredCluster cluster) => cluster.Tools.FoundAsync();

    /// <summary>Starts the API, and stores data with one size for each dimension.</summary>
    public abstract Task FillAsync(MeteredCluster cluster, int[] sizes);

    public abstract IEnumerable<Probe> Probes();

    /// <summary>Asks the product for its operations. Each needs a row.</summary>
    public abstract Task<IEnumerable<string>> OperationsAsync();

    /// <summary>Sends many requests, some of them concurrently, because shared packets shorten the run.</summary>
    protected static async Task RepeatAsync(int count, Func<int, Task> request)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(50))
        {
            await Task.WhenAll(numbers.Select(request));
        }
    }
}

using Synod.Benchmark.Clients;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Running;

/// <summary>A closed loop: each caller begins its next operation when its last one has ended.</summary>
internal abstract record Row(string Name)
{
    /// <summary>The operations in flight.</summary>
    public int Callers { get; init; } = 12;

    /// <summary>
    /// By default each caller has its own connection. Callers share fewer connections, and use more of them in turn.
    /// </summary>
    public int? Connections { get; init; }

    /// <summary>How long the last operations of a round, or the preparation, may take.</summary>
    public double PatienceSeconds { get; init; } = 120;

    /// <summary>The same work for a peer that has another interface.</summary>
    public Row? ForPeer { get; init; }

    /// <summary>Connects to the nodes in turn, and prepares the data.</summary>
    public abstract ILoad Open(Cluster cluster, IReadOnlyList<int> callers);
}

/// <param name="Name">Unique in its suite.</param>
/// <param name="Operation">One operation, which checks its answers.</param>
internal sealed record Row<TClient>(string Name, Func<TClient, Caller, Task> Operation) : Row(Name)
    where TClient : IClient<TClient>
{
    /// <summary>Stores the data that the row needs. It runs once in a cluster, also if several rows name it.</summary>
    public Func<TClient, Task>? Data { get; init; }

    /// <summary>Runs once for each caller, before its first operation.</summary>
    public Func<TClient, Caller, Task>? Begin { get; init; }

    public override ILoad Open(Cluster cluster, IReadOnlyList<int> callers) =>
        new Load<TClient>(this, cluster, callers);
}

using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Clients;

/// <summary>What a row calls: a connection, a library or a command.</summary>
internal interface IClient<TSelf> : IDisposable
    where TSelf : IClient<TSelf>
{
    static abstract Task<TSelf> ConnectAsync(Target target);
}

/// <summary>The node that a client calls, and the loop that serves its socket.</summary>
internal sealed record Target(Cluster Cluster, int Node, EventLoop Loop);

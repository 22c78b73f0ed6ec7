using Synod.Benchmark.Rows;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.Client;
using Synod.Objects.Client;

namespace Synod.Benchmark.Clients;

/// <summary>The package Synod.Client, which also works with etcd.</summary>
internal sealed record LibraryClient(SynodClient Client) : IClient<LibraryClient>
{
    public static Task<LibraryClient> ConnectAsync(Target target) =>
        Task.FromResult(new LibraryClient(new SynodClient(target.Cluster.AddressOf(Port.Etcd, target.Node))));

    public void Dispose() => Client.Dispose();
}

/// <summary>The package Synod.Objects.Client.</summary>
internal sealed record ObjectClient(ObjectStore<Bank> Store) : IClient<ObjectClient>
{
    public static Task<ObjectClient> ConnectAsync(Target target) =>
        Task.FromResult(new ObjectClient(ObjectStore.Connect<Bank>(target.Cluster.AddressOf(Port.Zeo, target.Node))));

    public void Dispose() => Store.DisposeAsync().AsTask().GetAwaiter().GetResult();
}

/// <summary>The node inside an <see cref="Application"/>.</summary>
internal sealed record EmbeddedClient(SynodNode Node, Replicated<Hall> Hall) : IClient<EmbeddedClient>
{
    public static SynodNode? OwnNode { get; set; }

    public static Task<EmbeddedClient> ConnectAsync(Target target) =>
        Task.FromResult(new EmbeddedClient(OwnNode!, OwnNode!.StateMachine<Hall>(Rows.Hall.Name)));

    public void Dispose()
    {
    }
}

/// <summary>The command <c>synod</c> or <c>etcdctl</c>.</summary>
internal sealed record ShellClient(Target Target) : IClient<ShellClient>
{
    public static Task<ShellClient> ConnectAsync(Target target) => Task.FromResult(new ShellClient(target));

    /// <summary>Returns the output of a command that succeeds.</summary>
    public Task<string> RunAsync(string command, params string[] arguments) => Programs.RunAsync(
        Target.Cluster.CommandLine ?? throw new BenchmarkException("etcdctl is not in PATH"),
        [.. command.Split(' '), $"--endpoints={Target.Cluster.AddressOf(Port.Etcd, Target.Node)}", .. arguments]);

    public void Dispose()
    {
    }
}

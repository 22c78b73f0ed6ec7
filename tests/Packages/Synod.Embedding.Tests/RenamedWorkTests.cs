using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Engine.Requests;
using Synod.Hosting;
using Synod.Protocol.Etcd;

namespace Synod.Embedding.Tests;

/// <summary>Elected work whose class has got another name.</summary>
public sealed class RenamedWorkTests
{
    [Fact]
    public async Task Renamed_work_waits_until_no_instance_has_the_old_class_and_other_work_does_not()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var (client, began, logged) = (cluster.Client, new TaskCompletionSource(), new LoggedLines());
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop" });
        builder.Services.AddSingleton(client).AddSingleton(began).AddLeaderElected<Renamed>()
            .AddSingleton<ILoggerProvider>(logged);
        // The entries of another role of this program, of another application, and of the previous version.
        var assembly = GetType().Assembly.GetName().Name;
        await client.Groups.JoinAsync("synod/elected/shop", "role", $"{GetType()}\n{assembly}\n{GetType()}");
        await client.Groups.JoinAsync("synod/elected/bank", "other", "Bank.Cleanup\nbank\nBank.Cleanup");
        var old = await client.Groups.JoinAsync("synod/elected/shop", "old", $"Shop.Cleanup\n{assembly}\nShop.Cleanup");
        using var application = builder.Build();

        await application.StartAsync();
        await Waiting.UntilAsync(() => Task.FromResult(logged.Any(line => line.Contains("instance has Shop.Cleanup"))));
        Assert.Null(await client.Elections.GetLeaderAsync($"{typeof(Renamed)}"));
        await old.DisposeAsync();

        await began.Task.WaitAsync(Waiting.Deadline);
        Assert.Contains(
            $"{typeof(Renamed)}\n{assembly}\n{typeof(Renamed)}",
            (await client.Groups.ListAsync("synod/elected/shop")).Select(static member => $"{member.Value}"));
        await application.StopAsync();
    }

    [Fact]
    public async Task Work_runs_with_a_warning_if_its_user_may_only_hold_the_election()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var (began, logged) = (new TaskCompletionSource(), new LoggedLines());
        var host = cluster.Nodes[0].Host!;
        await AllowOnlyElectionsAsync(host, "ann");
        await using var client = new SynodClient(new SynodClientOptions
        {
            Connections = host.CreateInProcessHandler(new Caller("ann")),
        });
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton(client).AddSingleton(began).AddLeaderElected<Renamed>()
            .AddSingleton<ILoggerProvider>(logged);
        using var application = builder.Build();

        await application.StartAsync();

        await began.Task.WaitAsync(Waiting.Deadline);
        Assert.Contains("would run it twice", Assert.Single(logged));
        await application.StopAsync();
    }

    /// <summary>The names of the elections begin with the namespace.</summary>
    internal static async Task AllowOnlyElectionsAsync(NodeHost host, string user)
    {
        using var channel = GrpcChannel.ForAddress(
            "http://127.0.0.1", new() { HttpHandler = host.CreateInProcessHandler(InProcessConnections.Owner) });
        var auth = new Auth.AuthClient(channel);
        foreach (var name in new[] { "root", user })
        {
            await auth.UserAddAsync(new() { Name = name, Options = new() { NoPassword = true } });
            await auth.RoleAddAsync(new() { Name = name });
            await auth.UserGrantRoleAsync(new() { User = name, Role = name });
        }
        var (first, end) = (ByteString.CopyFromUtf8("Synod."), ByteString.CopyFromUtf8("Synod/"));
        Permission elections = new() { Key = first, RangeEnd = end, PermType = Permission.Types.Type.Readwrite };
        await auth.RoleGrantPermissionAsync(new() { Name = user, Perm = elections });
        await auth.AuthEnableAsync(new());
    }

    private sealed class Renamed(TaskCompletionSource began) : ILeaderElected
    {
        public Task RunAsync(ILeadership leadership, CancellationToken stoppingToken) =>
            Task.FromResult(began.TrySetResult());
    }

    private sealed class LoggedLines : ConcurrentQueue<string>, ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}

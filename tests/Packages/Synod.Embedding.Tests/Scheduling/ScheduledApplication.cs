using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Client.Scheduling;

namespace Synod.Embedding.Tests.Scheduling;

/// <summary>The instances of an application with one scheduled job, and what they have run and logged.</summary>
internal sealed class ScheduledApplication : IAsyncDisposable
{
    private readonly List<IHost> _instances = [];
    private readonly Lines _log = [];

    public string Name { get; init; } = "job";

    public string Cron { get; set; } = "0 3 * * *";

    public Action<ScheduleOptions>? Configure { get; set; }

    public Func<ScheduledRun, CancellationToken, Task> Work { get; set; } = static (_, _) => Task.CompletedTask;

    public ConcurrentQueue<ScheduledRun> Runs { get; } = [];

    public async Task<IHost> StartAsync(SynodClient client)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton(client).AddSingleton(this).AddSingleton<ILoggerProvider>(_log)
            .AddScheduled<Job>(Name, Cron, Configure);
        var instance = builder.Build();
        _instances.Add(instance);
        await instance.StartAsync();
        return instance;
    }

    public async Task<ScheduleRecord> RecordAsync(SynodClient client) =>
        ScheduleRecord.Read((await client.Keys.GetAsync($"synod/schedules/{Name}"))!.Value);

    public Task UntilRunsAsync(int count) => Waiting.UntilAsync(() => Task.FromResult(Runs.Count >= count));

    public Task UntilLoggedAsync(string text) =>
        Waiting.UntilAsync(() => Task.FromResult(_log.Any(line => line.Contains(text))));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(static instance => instance.StopAsync()));
        _instances.ForEach(static instance => instance.Dispose());
    }

    private sealed class Job(ScheduledApplication application) : IScheduledJob
    {
        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
        {
            application.Runs.Enqueue(run);
            return application.Work(run, cancellationToken);
        }
    }

    private sealed class Lines : ConcurrentQueue<string>, ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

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

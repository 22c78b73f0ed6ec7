using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Client.Scheduling;

#pragma warning disable IDE0130 // Where .NET developers look for it.
namespace Microsoft.Extensions.DependencyInjection;
#pragma warning restore IDE0130

/// <summary>Adds scheduled jobs to an application.</summary>
public static class SynodScheduleExtensions
{
    /// <summary>
    /// Adds a job that runs on one instance at each time of a schedule. The application needs a node or a client too.
    /// </summary>
    /// <typeparam name="T">The job. Each run creates it in a scope of its own.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="name">Names the job in the whole cluster. With another name, it is another job.</param>
    /// <param name="cron">
    /// Minute, hour, day, month and weekday: <c>0 3 * * *</c> is each night at three. With six fields, the first one is
    /// the second. The times are in UTC unless you set <see cref="ScheduleOptions.TimeZone"/>.
    /// </param>
    /// <param name="configure">Changes the settings.</param>
    /// <exception cref="ArgumentException">The expression or a setting is wrong, or the name is in use.</exception>
    public static IServiceCollection AddScheduled<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, string cron, Action<ScheduleOptions>? configure = null)
        where T : class, IScheduledJob
    {
        var options = new ScheduleOptions();
        configure?.Invoke(options);
        var schedule = Schedule.Of(name, cron, options);
        if (services.Any(service => service.ImplementationInstance is Schedule other && other.Name == name))
        {
            throw new ArgumentException($"Two scheduled jobs have the name {name}.", nameof(name));
        }
        services.TryAddScoped<T>();
        services.AddRunRequests();
        return services.AddSingleton(schedule).AddSingleton<IHostedService>(provider =>
        {
            var client = provider.GetService<SynodClient>() ?? throw new InvalidOperationException(
                "AddScheduled needs a cluster: call AddSynodMember() or AddSynodClient(...).");
            return new ScheduleService(new HostedJob(
                schedule, client, (run, cancellation) => RunInScopeAsync<T>(provider, run, cancellation),
                provider.GetRequiredService<ILogger<T>>()));
        });
    }

    internal static IServiceCollection AddRunRequests(this IServiceCollection services)
    {
        services.TryAddSingleton<ISchedules>(static provider =>
            new RunRequests(provider.GetRequiredService<SynodClient>(), provider.GetServices<Schedule>()));
        return services;
    }

    private static async Task RunInScopeAsync<T>(
        IServiceProvider provider, ScheduledRun run, CancellationToken cancellation)
        where T : class, IScheduledJob
    {
        var scope = provider.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            await scope.ServiceProvider.GetRequiredService<T>().RunAsync(run, cancellation).ConfigureAwait(false);
        }
    }
}

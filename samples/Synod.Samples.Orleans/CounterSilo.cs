using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Hosting;

namespace Synod.Samples.Orleans;

/// <summary>One silo, which is also a member of the cluster that stores silos, grains and reminders.</summary>
internal static class CounterSilo
{
    public static async Task RunAsync(int number, int silos, string directory, int port)
    {
        // In Development, empty members create their cluster. Elsewhere they need Init at their first start.
        var settings = new HostApplicationBuilderSettings { EnvironmentName = Environments.Development };
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.Services.AddSynodMember(options =>
        {
            options.Name = $"silo{number}";
            options.DataDirectory = Path.Combine(directory, options.Name);
            options.ClientUrl = ClientUrlOf(number, port);
            for (var member = 1; member <= silos; member++)
            {
                options.Members[$"silo{member}"] = $"http://127.0.0.1:{port + member}";
            }
        });
        builder.UseOrleans(silo => silo
            .UseSynodClustering()
            .AddSynodGrainStorageAsDefault()
            .UseSynodReminderService()
            .ConfigureEndpoints(IPAddress.Loopback, siloPort: port + 20 + number, gatewayPort: port + 30 + number)
            .Configure<ReminderOptions>(static options =>
            {
                options.MinimumReminderPeriod = Counter.Period;
                // A reminder that is registered while silos join can wait for this period, by default five minutes.
                options.RefreshReminderListPeriod = TimeSpan.FromSeconds(10);
            })
            .Configure<ClusterMembershipOptions>(static options =>
            {
                // The silos notice dead and new ones sooner than by default.
                options.ProbeTimeout = TimeSpan.FromSeconds(2);
                options.TableRefreshTimeout = TimeSpan.FromSeconds(5);
            }));
        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine("ready");
        await Task.Run(static () => Console.In.ReadToEnd()); // Until the first process ends.
        await host.StopAsync();
    }

    /// <summary>Where a silo's member serves the Orleans client, which asks it for the list of silos.</summary>
    public static string ClientUrlOf(int number, int port) => $"http://127.0.0.1:{port + 10 + number}";
}

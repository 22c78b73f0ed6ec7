using Microsoft.Extensions.Configuration;
using Synod;
using Synod.Client.Configuration;
using Synod.Storage.Memory;

#pragma warning disable IDE0130 // Where .NET developers look for it.
namespace Microsoft.Extensions.DependencyInjection;
#pragma warning restore IDE0130

/// <summary>Isolates the tests of an application that has an embedded node.</summary>
public static class SynodTestingExtensions
{
    /// <summary>
    /// Makes the application's node an empty cluster of one in memory, whatever its settings say about members,
    /// ports and directories. Call it in <c>ConfigureServices</c> of a <c>WebApplicationFactory</c>, so that tests can
    /// run side by side. All data ends with the application. Scheduled jobs follow the service
    /// <see cref="SynodTestClock"/>.
    /// </summary>
    /// <param name="services">The services of the application, before or after <c>AddSynodMember</c>.</param>
    public static IServiceCollection UseSynodTestCluster(this IServiceCollection services)
    {
        services.AddSingleton(static _ => new TemporaryDirectory());
        services.AddOptions<SynodNodeOptions>().PostConfigure<TemporaryDirectory, IConfiguration>(Isolate);
        services.AddSingleton(static _ => new SynodTestClock());
        services.AddOptions<SynodNodeOptions>()
            .PostConfigure<SynodTestClock>(static (options, clock) => options.ScheduleClock = clock);
        return services;
    }

    private static void Isolate(SynodNodeOptions options, TemporaryDirectory directory, IConfiguration configuration)
    {
        options.Files = new MemoryMedium();
        options.DataDirectory = directory.Name;
        options.RestoreFrom = null;
        options.RestoreSkippedRevisions = null;

        options.Alone = true;
        options.Join = false;
        options.Members.Clear();
        options.Discover = null;
        options.Source = null;
        options.Secret = null;

        options.ListenUrl = null;
        options.ClientUrl = null;
        options.CertificatesDirectory = null;

        // Otherwise a test would start with the live configuration of the previous one.
        foreach (var provider in ConfigurationFollower.ProvidersOf(configuration))
        {
            provider.StopUsingCopy();
        }
    }

    /// <summary>Only a state machine with files of its own creates this directory.</summary>
    private sealed class TemporaryDirectory : IDisposable
    {
        public string Name { get; } = Path.Combine(Path.GetTempPath(), $"synod-test-{Guid.NewGuid():N}");

        public void Dispose()
        {
            if (Directory.Exists(Name))
            {
                Directory.Delete(Name, recursive: true);
            }
        }
    }
}

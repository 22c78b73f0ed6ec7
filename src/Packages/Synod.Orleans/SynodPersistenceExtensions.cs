using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Synod.Client;
using Synod.Orleans;

#pragma warning disable IDE0130 // Where Orleans developers look for it.
namespace Orleans.Hosting;
#pragma warning restore IDE0130

/// <summary>
/// Keeps the state of grains and their reminders in a cluster of Synod or etcd. Also add <c>AddSynodMember()</c> to
/// make the silos the members of that cluster, or <c>AddSynodClient()</c> for servers.
/// </summary>
public static class SynodPersistenceExtensions
{
    // These follow any prefix. Otherwise the deletion of a list of silos with the same prefix would delete all grains.
    private const string GrainsFolder = "grains.orleans/";
    private const string RemindersFolder = "reminders.orleans/";

    /// <summary>Stores the state of grains that name no storage provider.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="prefix">A text before the usual keys, such as <c>shop/</c>.</param>
    public static ISiloBuilder AddSynodGrainStorageAsDefault(this ISiloBuilder builder, string prefix = "") =>
        builder.AddSynodGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, prefix);

    /// <summary>
    /// Adds a storage provider. It uses the <see cref="IGrainStorageSerializer"/> that is registered with its name as
    /// the key, or else that of the silo.
    /// </summary>
    /// <param name="builder">The silo.</param>
    /// <param name="name">The name by which grains ask for it. It is part of the keys, so never change it.</param>
    /// <param name="prefix">A text before the usual keys, such as <c>shop/</c>.</param>
    public static ISiloBuilder AddSynodGrainStorage(this ISiloBuilder builder, string name, string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(prefix);
        builder.Services.AddGrainStorage(name, (provider, _) => new GrainStorage(
            new RecordStore(KeysOf(provider, nameof(AddSynodGrainStorage))),
            $"{RootOf(provider, prefix + GrainsFolder)}{KeyText.Of(name)}/",
            provider.GetKeyedService<IGrainStorageSerializer>(name)
                ?? provider.GetRequiredService<IGrainStorageSerializer>(),
            provider.GetRequiredService<IActivatorProvider>()));
        return builder;
    }

    /// <summary>Turns reminders on, and stores them.</summary>
    /// <param name="builder">The silo.</param>
    /// <param name="prefix">A text before the usual keys, such as <c>shop/</c>.</param>
    public static ISiloBuilder UseSynodReminderService(this ISiloBuilder builder, string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(prefix);
        builder.AddReminders().Services.AddSingleton<IReminderTable>(provider => new ReminderTable(
            KeysOf(provider, nameof(UseSynodReminderService)), RootOf(provider, prefix + RemindersFolder),
            provider.GetRequiredService<ILogger<ReminderTable>>()));
        return builder;
    }

    private static IKeys KeysOf(IServiceProvider provider, string method) =>
        provider.GetService<SynodClient>()?.Keys ?? throw new InvalidOperationException(
            $"{method} needs a cluster: call Services.AddSynodMember() or Services.AddSynodClient(...).");

    /// <summary>The data belongs to the service, because a deployment can have a new cluster id.</summary>
    private static string RootOf(IServiceProvider provider, string prefix) =>
        $"{prefix}{KeyText.Of(provider.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId)}/";
}

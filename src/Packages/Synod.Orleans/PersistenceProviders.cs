using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Hosting;
using Orleans.Providers;
using Orleans.Storage;
using Synod.Orleans;

[assembly: RegisterProvider("Synod", "GrainStorage", "Silo", typeof(GrainStorageProvider))]
[assembly: RegisterProvider("Synod", "Reminders", "Silo", typeof(ReminderProvider))]

namespace Synod.Orleans;

/// <summary>Serves the setting <c>Orleans:GrainStorage:NAME:ProviderType=Synod</c>.</summary>
internal sealed class GrainStorageProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        ConfiguredClient.Add(builder.Services, builder.Configuration, configurationSection);
        name ??= ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        builder.AddSynodGrainStorage(name);
        if (configurationSection["SerializerKey"] is { Length: > 0 } key && key != name)
        {
            builder.Services.AddKeyedSingleton(
                name, (provider, _) => provider.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}

/// <summary>Serves the setting <c>Orleans:Reminders:ProviderType=Synod</c>.</summary>
internal sealed class ReminderProvider : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        ConfiguredClient.Add(builder.Services, builder.Configuration, configurationSection);
        builder.UseSynodReminderService();
    }
}

namespace Synod.Embedding.Footprint;

/// <summary>An application with one route. It is a member if its settings give it a name.</summary>
internal static class Application
{
    public static Task RunAsync(string[] settings)
    {
        var builder = WebApplication.CreateBuilder(settings);
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        if (builder.Configuration["Synod:Name"] is not null)
        {
            AddMember(builder.Services);
        }
        var app = builder.Build();
        app.MapGet("/", static () => "ready");
        return app.RunAsync();
    }

    // In a method of its own, because otherwise the empty application would load Synod too.
    private static void AddMember(IServiceCollection services) => services.AddSynodMember();
}

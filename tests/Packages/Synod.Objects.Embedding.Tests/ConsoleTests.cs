using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Synod.Objects.Client;

namespace Synod.Objects.Embedding.Tests;

public sealed class ConsoleTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-objects-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_console_of_an_application_shows_its_object_database()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSynodMember(options => (options.Alone, options.DataDirectory) = (true, _directory))
            .AddObjectStore<Shelf>("shelf");
        await using var app = builder.Build();
        app.MapSynodConsole().AllowAnonymous();
        await app.StartAsync();
        await app.Services.GetRequiredService<ObjectStore<Shelf>>().WriteAsync(static shelf =>
        {
            shelf.Books++;
            return Task.CompletedTask;
        });
        using var http = new HttpClient { BaseAddress = new Uri($"{app.Urls.Single()}/synod/console/") };

        var database = JsonNode.Parse(await http.GetStringAsync("objects"))!["databases"]!.AsArray().Single()!;
        var store = JsonNode.Parse(await http.GetStringAsync("status"))!["stores"]![1]!;

        Assert.True((long)database["bytes"]! > 0);
        Assert.Equal(
            $"{database["group"]} objects {database["bytes"]}", $"{store["name"]} {store["page"]} {store["bytes"]}");
        await app.StopAsync();
    }

    private sealed class Shelf
    {
        public int Books { get; set; }
    }
}

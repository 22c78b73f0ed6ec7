using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Synod.Client;
using Synod.Objects.Client;

namespace Synod.Api.Console.Tests;

/// <summary>The console of an application with a scheduled job and an object database.</summary>
public sealed class ApplicationTests(Site site) : BrowserTest(site), IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-application-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_job_runs_on_request_and_the_objects_that_it_has_written_can_be_read()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{TestPorts.Take()}");
        builder.Services.AddSynodMember(options =>
        {
            options.DataDirectory = _directory.FullName;
            options.Alone = true;
            options.RequestTimeout = DevTerminal.Patience;
        }).AddObjectStore<Shelf>("shelf");
        builder.Services.AddScheduled<Delivery>("delivery", "0 3 29 2 *");
        await using var app = builder.Build();
        app.MapSynodConsole().AllowAnonymous();
        await app.StartAsync();

        await Page.GotoAsync($"{app.Urls.Single()}/synod/#schedules");
        await Button("Run now").ClickAsync();
        await SeeAsync("succeeded");
        await AssertAccessibleAsync();

        await Link("Objects").ClickAsync();
        await Page.Locator("[aria-label=Objects] button").ClickAsync();
        await Expect(Value).ToContainTextAsync("\"Deliveries\": 1");
        await Page.Locator("[aria-label=References] a").ClickAsync();
        await Expect(Value).ToContainTextAsync("\"Title\": \"Paxos\"");
        await app.StopAsync();
    }

    private sealed class Shelf
    {
        public int Deliveries { get; set; }

        public Ref<Book>? Newest { get; set; }
    }

    private sealed class Book
    {
        public string Title { get; set; } = "";
    }

    private sealed class Delivery(ObjectStore<Shelf> store) : IScheduledJob
    {
        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) => store.WriteAsync(
            static shelf =>
            {
                shelf.Deliveries++;
                shelf.Newest = new Book { Title = "Paxos" };
                return Task.CompletedTask;
            },
            cancellationToken);
    }
}

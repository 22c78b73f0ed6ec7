using Synod.Client;

namespace Synod.Samples.Web;

/// <summary>One instance of the shop.</summary>
internal static class Shop
{
    public static async Task RunAsync(int number, int instances, string directory, int port)
    {
        // In Development, empty members create their cluster. Elsewhere they need Init at their first start.
        var settings = new WebApplicationOptions { EnvironmentName = Environments.Development };
        var builder = WebApplication.CreateBuilder(settings);
        builder.WebHost.UseUrls($"http://127.0.0.1:{port + number}");
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Configuration.AddSynod("shop/", Path.Combine(directory, $"shop{number}.json"));
        builder.Services.AddSynodMember(options =>
        {
            options.Name = $"shop{number}";
            options.DataDirectory = Path.Combine(directory, $"shop{number}");
            options.TimeToLive = TimeSpan.FromSeconds(3);
            for (var member = 1; member <= instances; member++)
            {
                options.Members[$"shop{member}"] = $"http://127.0.0.1:{port + 10 + member}";
            }
        });
        builder.Services.AddLeaderElected<Report>("elections/report");
        builder.Services.AddSingleton(new Warehouse(Path.Combine(directory, "stock")));
        var app = builder.Build();

        app.MapHealthChecks("/health");
        app.MapGet("/", async (IKeys keys, IElections elections, CancellationToken ct) =>
        {
            var leader = await elections.GetLeaderAsync("elections/report", ct);
            var report = await keys.GetAsync("report", ct);
            return new
            {
                Instance = $"shop{number}",
                Environment.ProcessId,
                Greeting = app.Configuration["greeting"],
                Leader = leader?.Value.ToString(),
                Report = report?.Value.ToString(),
            };
        });
        app.MapPut("/greeting", async (HttpRequest request, IKeys keys, CancellationToken ct) =>
        {
            using var body = new StreamReader(request.Body);
            await keys.PutAsync("shop/greeting", await body.ReadToEndAsync(ct), ct);
        });
        app.MapPost("/buy", async (ILocks locks, Warehouse warehouse, CancellationToken ct) =>
        {
            await using var held = await locks.AcquireAsync("locks/stock", ct);
            var sold = warehouse.Take(held.FencingToken);
            return sold is null ? Results.Conflict() : Results.Ok(sold);
        });

        await app.StartAsync();
        await Task.Run(static () => Console.In.ReadToEnd()); // Until the first process ends.
        await app.StopAsync();
    }
}

/// <summary>
/// Something that the cluster does not know: a file with the last token and the number of pieces sold.
/// </summary>
internal sealed class Warehouse(string path)
{
    /// <summary>Sells a piece. An old token shows that the caller was suspended and has lost the lock.</summary>
    /// <returns>The number of pieces sold, or null if the token is old.</returns>
    public int? Take(long token)
    {
        // The check and the write must be one step. Otherwise a caller could be suspended between them.
        using var exclusive = File.Open(path + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        var lastToken = 0L;
        var sold = 0;
        if (File.Exists(path))
        {
            var words = File.ReadAllText(path).Split(' ');
            lastToken = long.Parse(words[0], null);
            sold = int.Parse(words[1], null);
        }
        if (token < lastToken)
        {
            return null;
        }
        File.WriteAllText(path + ".new", $"{token} {sold + 1}");
        File.Move(path + ".new", path, overwrite: true);
        return sold + 1;
    }
}

/// <summary>Work for exactly one instance: it counts in a key, ten times a second.</summary>
internal sealed class Report(SynodNode node) : ILeaderElected
{
    public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        await leadership.ProclaimAsync(node.Name, stoppingToken);
        while (true)
        {
            var last = await node.Keys.GetAsync("report", stoppingToken);
            var count = last is null ? 0 : int.Parse(last.Value.ToString(), null);
            // The commit throws if this instance was suspended and another one leads now.
            var change = new KeyTransaction().IfHeld(leadership).IfRevision("report", last?.Revision ?? 0);
            await node.Keys.CommitAsync(change.Put("report", $"{count + 1}"), stoppingToken);
            await Task.Delay(TimeSpan.FromMilliseconds(100), stoppingToken);
        }
    }
}

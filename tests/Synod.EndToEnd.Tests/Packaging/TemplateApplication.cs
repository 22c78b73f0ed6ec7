using System.Globalization;
using System.Net;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>Follows the readme of <c>dotnet new synod</c>, outside the repository.</summary>
internal sealed class TemplateApplication : IDisposable
{
    /// <summary>It is no valid namespace, so files and code need different forms of it.</summary>
    private const string Name = "Acme.web-shop";

    private const string Shipped = """{"item":"pen","isShipped":true}""";

    private readonly int _port = TestPorts.Take(14);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose() => _http.Dispose();

    public async Task CheckAsync(LocalFeed feed)
    {
        // The templates of the user stay as they are.
        string[] isolated = ["--debug:custom-hive", Path.Combine(feed.Directory, "templates")];
        await feed.DotnetAsync(["new", "install", "Synod.Templates", .. isolated]);
        await feed.DotnetAsync(["new", "synod", "-o", Name, "--no-update-check", .. isolated]);
        Assert.True(File.Exists(Path.Combine(feed.Directory, Name, ".gitignore")));

        await feed.DotnetAsync("build", Name, "-warnaserror");
        // These processes have a low priority, so their first request can take long.
        var tests = await feed.DotnetAsync("test", Name, "--no-build", "-e", "Synod__RequestTimeout=00:01:00");
        Assert.Matches("Failed: +0, Passed: +6", tests);

        using var cluster = feed.StartDotnet("run", "--no-build", "--project", $"{Name}/{Name}.Cluster", $"{_port}");
        var log = Task.WhenAll(cluster.StandardOutput.ReadToEndAsync(), cluster.StandardError.ReadToEndAsync());
        try
        {
            await UseAsync(cluster.StandardInput);
            await cluster.StandardInput.WriteLineAsync("q");
            // The instances share a pipe of the log, so it ends only with the last of them.
            await PublishedApplication.UntilAsync(() => Task.FromResult(cluster.HasExited && log.IsCompleted));
            Assert.Equal(0, cluster.ExitCode);
            Assert.DoesNotContain("remove Init", string.Concat(await log), StringComparison.Ordinal);
        }
        catch (Exception e)
        {
            cluster.Kill(entireProcessTree: true);
            throw new InvalidOperationException(string.Concat(await log), e);
        }
    }

    private async Task UseAsync(StreamWriter terminal)
    {
        await SendAsync(1, HttpMethod.Put, "orders/1?item=pen");
        Assert.Equal(Shipped, await SendAsync(2, HttpMethod.Post, "orders/1/ship"));
        for (var instance = 1; instance <= 3; instance++)
        {
            await SendAsync(instance, HttpMethod.Get, "health", static text => text == "Healthy");
        }
        var report = await SendAsync(
            3, HttpMethod.Get, "report", static text => text.StartsWith("orders: 1,", StringComparison.Ordinal));
        var leader = int.Parse(report[^1..], CultureInfo.InvariantCulture);
        var survivor = 1 + (leader % 3);

        await terminal.WriteLineAsync($"{leader}");
        await SendAsync(survivor, HttpMethod.Get, "report", text => text != report);
        Assert.Equal(Shipped, await SendAsync(survivor, HttpMethod.Get, "orders/1"));
        var missed = await SendAsync(survivor, HttpMethod.Put, "orders/2?item=ink");

        await terminal.WriteLineAsync($"{leader}");
        Assert.Equal(missed, await SendAsync(leader, HttpMethod.Get, "orders/2"));
    }

    private async Task<string> SendAsync(int instance, HttpMethod method, string path, Func<string, bool>? until = null)
    {
        var text = "";
        await PublishedApplication.UntilAsync(async () =>
        {
            try
            {
                using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_port + instance}/{path}");
                using var answer = await _http.SendAsync(request);
                text = await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
                return until is null || until(text);
            }
            catch (HttpRequestException e) when (e.StatusCode is null or HttpStatusCode.ServiceUnavailable)
            {
                return false; // The instance does not listen yet, or has no leader.
            }
        });
        return text;
    }
}

using System.Diagnostics;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>Publishes the inventory sample as an application outside the repository, and uses it.</summary>
internal static class PublishedInventory
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Fails at any warning of the publication.</summary>
    /// <param name="feed">Has the packages.</param>
    /// <param name="mode"><c>PublishTrimmed</c> or <c>PublishAot</c>.</param>
    public static async Task CheckAsync(LocalFeed feed, string mode)
    {
        var directory = Directory.CreateDirectory(Path.Combine(feed.Directory, mode)).FullName;
        var sample = Path.Combine(SynodExecutable.Root, "samples", "Synod.Samples.Inventory");
        File.Copy(Path.Combine(sample, "Inventory.cs"), Path.Combine(directory, "Inventory.cs"));
        await File.WriteAllTextAsync(
            Path.Combine(directory, "Program.cs"),
            (await File.ReadAllTextAsync(Path.Combine(sample, "Program.cs")))
                .Replace("var app =", "Calls.AddTo(builder.Services);\nvar app =", StringComparison.Ordinal)
                .Replace(
                    "app.Run();",
                    """
                    app.MapGet("/calls", () => Calls.RunAsync(app.Services));
                    app.MapGet("/cleanup", () => app.Configuration["Cleanup"] ?? "");
                    app.Run();
                    """,
                    StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(directory, "Calls.cs"), DocumentedCalls.Source);
        await File.WriteAllTextAsync(
            Path.Combine(directory, "inventory.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <InvariantGlobalization>true</InvariantGlobalization>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <TrimmerSingleWarn>false</TrimmerSingleWarn>
                <{mode}>true</{mode}>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Synod" Version="*" />
              </ItemGroup>
            </Project>
            """);
        var published = await feed.DotnetAsync("publish", directory, "-o", Path.Combine(directory, "out"));
        Assert.DoesNotContain("warning", published, StringComparison.Ordinal);

        // First one fixed member, then the same directory with discovery.
        var peer = $"127.0.0.1:{TestPorts.Take()}";
        string[] settings = ["--Synod:Name=n1", $"--Synod:Members:n1=http://{peer}", "--Synod:RequestTimeout=00:01:00"];
        await RunAsync(directory, [.. settings, $"--Synod:ClientUrl=http://127.0.0.1:{TestPorts.Take()}"], async send =>
        {
            await UntilAsync(async () => await send("GET", "cleanup", "") == "runs");
            Assert.Equal(DocumentedCalls.Expected, await send("GET", "calls", ""));
            Assert.Equal("5", await send("POST", "stock/pen?count=5&delivery=d1", ""));
            Assert.Equal("true", await send("PUT", "orders/o1?item=pen&count=2", ""));
            Assert.Equal("false", await send("PUT", "orders/o2?item=pen&count=4", ""));
            // The key is config/Greeting, and the value is hi.
            await send(
                "POST", "synod/v3/kv/txn",
                """{"success":[{"request_put":{"key":"Y29uZmlnL0dyZWV0aW5n","value":"aGk="}}]}""");
            await UntilAsync(async () => await send("GET", "greeting", "") == "hi");
            Assert.Contains("\"inventory\"", await send("GET", "synod/console/status", ""), StringComparison.Ordinal);
            Assert.Contains("<title>Synod", await send("GET", "synod/", ""), StringComparison.Ordinal);
        });
        string[] discovery = ["--Synod:Discover=service:_peer.shop", $"--Services:shop:peer:0={peer}"];
        string[] founding = ["--Synod:Secret=not-a-real-secret", "--Synod:Founders=1"];
        await RunAsync(directory, [.. settings, .. discovery, .. founding], async send =>
        {
            Assert.Equal("5", await send("POST", "stock/pen?count=5&delivery=d1", ""));
            Assert.Equal("3", await send("GET", "stock/pen", ""));
            Assert.Equal("true", await send("DELETE", "orders/o1", ""));
            Assert.Equal("5", await send("GET", "stock/pen", ""));
        });
    }

    private static async Task RunAsync(
        string directory, string[] settings, Func<Func<string, string, string, Task<string>>, Task> use)
    {
        var url = $"http://127.0.0.1:{TestPorts.Take()}/";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url) };
        using var process = Process.Start(new ProcessStartInfo(
            Path.Combine(directory, "out", "inventory"), [$"--urls={url}", "--environment=Development", .. settings])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var log = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await UntilAsync(async () => process.HasExited || await IsHealthyAsync());
            await use(SendAsync);
        }
        catch (Exception e)
        {
            process.Kill();
            throw new InvalidOperationException(string.Concat(await log), e);
        }
        process.Kill();
        await process.WaitForExitAsync();

        async Task<string> SendAsync(string method, string path, string body)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), path);
            request.Content = new StringContent(body);
            using var answer = await http.SendAsync(request);
            return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }

        async Task<bool> IsHealthyAsync()
        {
            try
            {
                return await SendAsync("GET", "health", "") is "Healthy" or "Degraded";
            }
            catch (HttpRequestException)
            {
                return false; // It is still starting.
            }
        }
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (!await condition())
        {
            await Task.Delay(50, deadline.Token);
        }
    }
}

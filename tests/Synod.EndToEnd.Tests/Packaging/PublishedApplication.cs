using System.Diagnostics;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>Publishes sources with the package Synod as a web application outside the repository.</summary>
internal static class PublishedApplication
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>Fails at any warning of the publication.</summary>
    /// <param name="feed">Has the packages.</param>
    /// <param name="directory">Has the sources.</param>
    /// <param name="mode"><c>PublishTrimmed</c> or <c>PublishAot</c>.</param>
    public static async Task PublishAsync(LocalFeed feed, string directory, string mode)
    {
        await File.WriteAllTextAsync(
            Path.Combine(directory, "application.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>annotations</Nullable>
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
    }

    /// <summary>Runs the application while <paramref name="use"/> sends it methods, paths and bodies.</summary>
    public static async Task RunAsync(
        string directory, string[] settings, Func<Func<string, string, string, Task<string>>, Task> use)
    {
        var url = $"http://127.0.0.1:{TestPorts.Take()}/";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url) };
        using var process = Process.Start(new ProcessStartInfo(
            Path.Combine(directory, "out", "application"),
            [$"--urls={url}", "--environment=Development", .. settings])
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

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (!await condition())
        {
            await Task.Delay(50, deadline.Token);
        }
    }
}

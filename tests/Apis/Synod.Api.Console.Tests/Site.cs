namespace Synod.Api.Console.Tests;

/// <summary>The cluster and the Chromium that all tests share.</summary>
[CollectionDefinition(nameof(Site))]
public sealed class Site : IAsyncLifetime, ICollectionFixture<Site>
{
    private IPlaywright _playwright = null!;

    public DevTerminal Dev { get; } = new();

    public IBrowser Browser { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var chromium = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator)
            .Select(directory => Path.Combine(directory, "chromium")).FirstOrDefault(File.Exists);
        Assert.True(chromium is not null, "These tests need the package chromium.");
        SetDefaultExpectTimeout((float)DevTerminal.Patience.TotalMilliseconds);
        _playwright = await Playwright.CreateAsync();
        Browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium });
        await Dev.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Browser.CloseAsync();
        _playwright.Dispose();
        await Dev.DisposeAsync();
    }
}

using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Deque.AxeCore.Commons;

namespace Synod.Api.Console.Tests;

/// <summary>A test with a tab of its own. It fails if a script throws or a request leaves this machine.</summary>
[Collection(nameof(Site))]
public abstract class BrowserTest(Site site) : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _errors = new();

    protected static HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    protected DevTerminal Dev => site.Dev;

    protected IPage Page { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Page = await site.Browser.NewPageAsync(
            new() { BaseURL = Dev.UrlOf(1), Permissions = ["clipboard-read", "clipboard-write"] });
        Page.SetDefaultTimeout((float)DevTerminal.Patience.TotalMilliseconds);
        Page.PageError += (_, error) => _errors.Enqueue(error);
        Page.Dialog += (_, dialog) => dialog.AcceptAsync();
        Page.Request += (_, request) =>
        {
            if (!new Uri(request.Url).IsLoopback)
            {
                _errors.Enqueue(request.Url);
            }
        };
    }

    public async ValueTask DisposeAsync()
    {
        await Page.CloseAsync();
        Assert.Empty(_errors);
    }

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    protected ILocator Button(string name) =>
        Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First;

    protected Task SeeAsync(string text, string where = "main") => Expect(Page.Locator(where)).ToContainTextAsync(text);

    protected Task PutAsync(string key, string value, int lease = 0) =>
        CallAsync("kv/put", new { key = Bytes(key), value = Bytes(value), lease });

    protected async Task<JsonNode> CallAsync(string path, object body, string token = "")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Dev.UrlOf(1)}/v3/{path}");
        request.Content = JsonContent.Create(body, options: System.Text.Json.JsonSerializerOptions.Default);
        request.Headers.TryAddWithoutValidation("Authorization", token);
        using var answer = await Http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    /// <summary>Checks contrast, labels and width: dark on a phone, and light on a desktop.</summary>
    protected async Task AssertAccessibleAsync()
    {
        if (await Page.EvaluateAsync<bool>("!window.axe"))
        {
            await Page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        }
        foreach (var (scheme, width) in new[] { (ColorScheme.Dark, 360), (ColorScheme.Light, 1280) })
        {
            await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            await Page.SetViewportSizeAsync(width, 800);
            var problems = await Page.EvaluateAsync<string[]>("""
                axe.run({ preload: false, resultTypes: ['violations'] })
                  .then(result => result.violations.map(rule => `${rule.id}: ${rule.nodes[0].html}`))
                """);
            Assert.True(problems.Length == 0, $"{Page.Url}, {scheme}: {string.Join('\n', problems)}");
            Assert.InRange(await Page.EvaluateAsync<int>("document.documentElement.scrollWidth"), 0, width);
        }
    }
}

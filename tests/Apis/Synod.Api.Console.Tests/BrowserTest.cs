using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Http.Json;
using System.Net.Sockets;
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

    /// <summary>The content of the first viewer.</summary>
    protected ILocator Value => Page.Locator(".viewer pre").First;

    public async ValueTask InitializeAsync() =>
        await UseTabAsync(new() { BaseURL = Dev.UrlOf(1), Permissions = ["clipboard-read", "clipboard-write"] });

    public async ValueTask DisposeAsync()
    {
        await Page.CloseAsync();
        Assert.Empty(_errors);
    }

    /// <summary>Replaces the tab of this test.</summary>
    protected async Task UseTabAsync(BrowserNewPageOptions options)
    {
        await (Page?.CloseAsync() ?? Task.CompletedTask);
        Page = await site.Browser.NewPageAsync(options);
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

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    protected ILocator Button(string name) =>
        Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First;

    protected ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true }).First;

    protected Task SeeAsync(string text, string where = "main") => Expect(Page.Locator(where)).ToContainTextAsync(text);

    /// <summary>Waits until the viewer has exactly this text, with the same white space.</summary>
    protected Task SeeValueAsync(string text) => Expect(Value).ToHaveJSPropertyAsync("textContent", text);

    protected async Task EditAsync(string value)
    {
        await Button("Edit").ClickAsync();
        await Page.Locator("textarea").FillAsync(value);
        await Button("Save").ClickAsync();
    }

    /// <summary>Returns the revision of the write.</summary>
    protected async Task<long> PutAsync(string key, string value, int lease = 0)
    {
        var answer = await CallAsync("kv/put", new { key = Bytes(key), value = Bytes(value), lease });
        return long.Parse((string)answer["header"]!["revision"]!, CultureInfo.InvariantCulture);
    }

    protected async Task<string?> GetAsync(string key)
    {
        var answer = await CallAsync("kv/range", new { key = Bytes(key) });
        return answer["kvs"]?[0] is { } found
            ? Encoding.UTF8.GetString(Convert.FromBase64String((string?)found["value"] ?? ""))
            : null;
    }

    protected async Task RedisAsync(string command, string answer)
    {
        using var redis = new TcpClient("127.0.0.1", Dev.RedisPort);
        using var answers = new StreamReader(redis.GetStream());
        await redis.GetStream().WriteAsync(Bytes($"{command}\r\n"));
        Assert.Equal(answer, await answers.ReadLineAsync());
    }

    protected async Task PutToS3Async(string path, string content)
    {
        using var body = new StringContent(content);
        using var answer = await Http.PutAsync(new Uri($"{Dev.S3Url}/{path}"), body);
        answer.EnsureSuccessStatusCode();
    }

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

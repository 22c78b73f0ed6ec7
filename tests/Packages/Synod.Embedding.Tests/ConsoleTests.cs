using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Authentication.BearerToken;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Synod.Embedding.Tests;

/// <summary>The console behind the authorization of an application.</summary>
public sealed class ConsoleTests : IAsyncLifetime
{
    private const string Put = """{"success":[{"request_put":{"key":"YQ==","value":"Yg=="}}]}""";

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-console-").FullName;
    private WebApplication _app = null!;

    private SynodNode Node => _app.Services.GetRequiredService<SynodNode>();

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSynodMember(options => (options.Alone, options.DataDirectory) = (true, _directory))
            .AddStateMachine<Theatre>("theatre");
        builder.Services.AddSingleton<Microsoft.AspNetCore.DataProtection.IDataProtectionProvider>(
            new Microsoft.AspNetCore.DataProtection.EphemeralDataProtectionProvider());
        builder.Services.AddAuthentication().AddBearerToken();
        builder.Services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireRole("admin"));
        _app = builder.Build();
        _app.MapGet("/login/{role}", (string role) => Results.SignIn(
            new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, role)], "test")),
            authenticationScheme: BearerTokenDefaults.AuthenticationScheme));
        _app.MapGroup("/tools").RequireAuthorization("admins").MapSynodConsole();
        _app.MapSynodConsole("/forgotten");
        _app.MapGroup("/public").AllowAnonymous().MapSynodConsole().RequireAuthorization("admins");
        _app.MapGroup("/private").RequireAuthorization("admins").MapSynodConsole().AllowAnonymous();
        await _app.StartAsync();
        await Node.WaitUntilServingAsync(Waiting.Deadline);
        _http.BaseAddress = new Uri($"{_app.Urls.Single()}/tools/synod/");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
        _http.Dispose();
    }

    [Fact]
    public async Task Only_the_policy_of_the_application_admits_a_user()
    {
        string[] paths = ["", "console/main.js", "console/status", "usage/space", "usage/load"];
        foreach (var (role, status) in new[] { (null, 401), ("customer", 403), ("admin", 200) })
        {
            await LogInAsync(role);
            await Assert.AllAsync(
                paths, async path => Assert.Equal(status, (int)(await _http.GetAsync(path)).StatusCode));
            Assert.Null(await Node.Keys.GetAsync("a"));
            Assert.Equal(status, await PostAsync("v3/kv/txn"));
        }
        Assert.Equal("b", $"{(await Node.Keys.GetAsync("a"))?.Value}");
        Assert.Equal("./synod/", (await _http.GetAsync("../synod")).Headers.Location!.OriginalString);
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync("backup")).StatusCode);
        Assert.Equal(404, await PostAsync("v3/cluster/member/list"));
        Assert.Equal(403, await PostAsync("/forgotten/v3/kv/txn"));
    }

    [Fact]
    public async Task Tables_and_rows_are_shown_and_count_in_the_overview()
    {
        await Node.StateMachine<Theatre>("theatre").RunAsync(
            s => Enumerable.Range(10, 40).Count(i => s.Tickets.TryAdd($"{i / 40}/{i}", new("ann"))));
        await LogInAsync("admin");

        var table = (await GetAsync("tables"))["tables"]![0]!;
        var page = await GetAsync("tables?state=theatre&table=tickets&prefix=0/&from=0/12");
        var stores = (await GetAsync("status"))["stores"]!.AsArray();

        Assert.Equal("tickets 40", $"{table["name"]} {table["rows"]}");
        Assert.Contains("Show, Seat (unique)", $"{table["indexes"]}");
        Assert.Equal("0/12 0/37", $"{page["rows"]![0]!["key"]} {page["next"]}");
        Assert.StartsWith("""{"Holder":"ann",""", $"{page["rows"]![0]!["start"]}");
        Assert.Equal(["keys", "tables"], stores.Select(store => $"{store!["page"]}"));
        Assert.Equal($"40 {table["bytes"]}", $"{stores[1]!["rows"]} {stores[1]!["bytes"]}");
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync("console/tables?table=$answers")).StatusCode);

        async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _http.GetStringAsync($"console/{path}"))!;
    }

    [Fact]
    public async Task An_anonymous_route_group_does_not_open_a_console_that_has_a_policy()
    {
        Assert.Equal(403, await PostAsync("/public/synod/v3/kv/txn"));
        Assert.Null(await Node.Keys.GetAsync("a"));
        Assert.Equal(200, await PostAsync("/private/synod/v3/kv/txn"));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("Origin", "http://other.example", 403)]
    [InlineData("Origin", "null", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-origin", 200)]
    public async Task Pages_of_other_origins_change_nothing(string header, string value, int status)
    {
        await LogInAsync("admin");
        _http.DefaultRequestHeaders.Add(header, value);
        Assert.Equal(status, await PostAsync("v3/kv/txn"));
        Assert.Equal(status == 200, await Node.Keys.GetAsync("a") is not null);
        // The application's CORS policy could let the other origin read the answer.
        Assert.Equal(status, (int)(await _http.GetAsync("console/status")).StatusCode);
    }

    [Fact]
    public async Task Watches_and_reports_stream_until_the_application_stops()
    {
        await LogInAsync("admin");
        using var socket = new ClientWebSocket();
        socket.Options.Proxy = null;
        socket.Options.SetRequestHeader("Authorization", $"{_http.DefaultRequestHeaders.Authorization}");
        socket.Options.SetRequestHeader("Origin", _app.Urls.Single());
        await socket.ConnectAsync(new Uri($"ws{_http.BaseAddress!.AbsoluteUri[4..]}v3/watch"), Waiting.Deadline);
        await socket.SendAsync(
            """{"create_request":{"key":"YQ=="}}"""u8.ToArray(), WebSocketMessageType.Text, true, Waiting.Deadline);
        Assert.Contains("created", await ReceiveAsync(), StringComparison.Ordinal);
        await Node.Keys.PutAsync("a", "b");
        Assert.Contains("Yg==", await ReceiveAsync(), StringComparison.Ordinal);
        using var events = new StreamReader(await _http.GetStreamAsync("console/events"));
        Assert.Contains("\"hasExplorer\":false", await events.ReadLineAsync(), StringComparison.Ordinal);
        _app.Lifetime.StopApplication();
        await Assert.ThrowsAnyAsync<IOException>(() => events.ReadToEndAsync(Waiting.Deadline));

        async Task<string> ReceiveAsync()
        {
            var buffer = new byte[4096];
            return Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, Waiting.Deadline)).Count);
        }
    }

    private async Task LogInAsync(string? role)
    {
        if (role is not null)
        {
            var answer = JsonNode.Parse(await _http.GetStringAsync($"/login/{role}"))!;
            _http.DefaultRequestHeaders.Authorization = new("Bearer", (string)answer["accessToken"]!);
        }
    }

    private async Task<int> PostAsync(string path)
    {
        using var body = new StringContent(Put);
        return (int)(await _http.PostAsync(path, body)).StatusCode;
    }
}

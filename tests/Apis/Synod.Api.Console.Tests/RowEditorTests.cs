using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Synod.Server.Tests.RowTools;
using Synod.Transport.Tests.World;

namespace Synod.Api.Console.Tests;

/// <summary>The console of an application whose users log in with a cookie. Only sue may edit rows.</summary>
public sealed class RowEditorTests(Site site) : BrowserTest(site), IDisposable
{
    private const string Key = "<b>7</b>";

    /// <summary>JavaScript has no such number.</summary>
    private const long Total = 9007199254740993;

    private const string Edit =
        """{"kind":"Put","rows":[{"state":"billing","table":"accounts","key":"a","value":1}]}""";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-editor-");
    private readonly CollectedLog _log = new(static () => { });

    private ILocator Draft => Page.Locator("textarea");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_row_is_added_changed_and_deleted_unless_it_has_changed_meanwhile()
    {
        await using var app = await StartAsync();
        var billing = app.Services.GetRequiredService<Replicated<Billing>>();
        await OpenAsync(app, "sue");
        await Page.GetByLabel("Key", new() { Exact = true }).FillAsync(Key);
        await Draft.FillAsync($$"""{"Code":"A","Total":{{Total}},"Stage":0,"Items":[],"Deu":null}""");
        await Button("Save").ClickAsync();
        await SeeAsync("'Deu'", "#problem");
        await ReplaceAsync("Deu", "Due");
        await SeeAsync(Key, "main h2");
        await SeeAsync("Logged in as sue", "header");
        await Page.ReloadAsync();
        await Expect(Value).ToContainTextAsync($"\"Total\": {Total}");
        await AssertAccessibleAsync();

        // The same edit is sent twice, as if another user had been faster.
        await Page.RouteAsync("**/rows/edit", SendTwiceAsync, new() { Times = 1 });
        await Button("Edit").ClickAsync();
        await ReplaceAsync("\"A\"", "\"B\"");
        await SeeAsync("has changed since it was read", "#problem");
        Assert.Equal(("B", Total), await billing.ReadAsync(s => (s.Bills[Key].Code, s.Bills[Key].Total)));

        await Link("Usage").ClickAsync();
        await Page.Locator(".bars a", new() { HasText = "billing/" }).ClickAsync();
        await Page.Locator(".bars a", new() { HasText = "billing/bills" }).ClickAsync();
        await Button(Key).ClickAsync();
        await Expect(Value).ToContainTextAsync("\"B\"");
        await Button("Delete").ClickAsync();
        await SeeAsync($"There is no row {Key}.");
        Assert.Equal(0, await billing.ReadAsync(s => s.Bills.Count));
        await app.StopAsync();
        Assert.Equal(1, _log.CountOf("user=sue address=127.0.0.1 api=console action=delete"));

        static async Task SendTwiceAsync(IRoute route)
        {
            await route.FetchAsync();
            await route.ContinueAsync();
        }
    }

    [Fact]
    public async Task Only_a_user_of_the_policy_edits_and_only_from_the_own_origin()
    {
        await using var app = await StartAsync();
        await OpenAsync(app, "bob");
        await SeeAsync("An edit needs a user of the policy repair.");
        await Expect(Draft).ToHaveCountAsync(0);
        Assert.Equal(403, await PostAsync());

        // The other port is the same site, so the browser sends the cookie. The application's CORS allows it too.
        await Page.GotoAsync($"{app.Urls.Last()}/login/sue");
        Assert.Equal(403, await PostAsync());
        Assert.Equal(0, await app.Services.GetRequiredService<Replicated<Billing>>().ReadAsync(s => s.Accounts.Count));
        await Page.GotoAsync($"{app.Urls.First()}/synod/");
        Assert.Equal(200, await PostAsync());
        await app.StopAsync();

        Task<int> PostAsync() => Page.EvaluateAsync<int>("""
            ([url, body]) => fetch(url, {
              method: 'POST', body, credentials: 'include', headers: { 'Content-Type': 'application/json' },
            }).then(answer => answer.status)
            """, new[] { $"{app.Urls.First()}/synod/console/rows/edit", Edit });
    }

    private async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls($"http://127.0.0.1:{TestPorts.Take()}", $"http://127.0.0.1:{TestPorts.Take()}");
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddCors();
        builder.Services.AddSynodMember(options =>
        {
            options.DataDirectory = _directory.FullName;
            options.Alone = true;
            options.RequestTimeout = DevTerminal.Patience;
            options.AllowRowEdits = true;
            options.RowEditPolicy = "repair";
        }).AddStateMachine<Billing>("billing");
        builder.Services.AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider());
        builder.Services.AddAuthentication().AddCookie();
        builder.Services.AddAuthorizationBuilder().AddPolicy("repair", policy => policy.RequireUserName("sue"));
        var app = builder.Build();
        app.UseCors(cors => cors.SetIsOriginAllowed(_ => true).AllowAnyHeader().AllowCredentials());
        app.UseAuthentication().UseAuthorization();
        app.MapGet("/login/{name}", (string name) =>
            Results.SignIn(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, name)], "test"))));
        app.MapSynodConsole().RequireAuthorization();
        await app.StartAsync();
        return app;
    }

    private async Task OpenAsync(WebApplication app, string user)
    {
        await Page.GotoAsync($"{app.Urls.First()}/login/{user}");
        await Page.GotoAsync($"{app.Urls.First()}/synod/#tables");
        await Link("bills").ClickAsync();
        await Button("New row").ClickAsync();
    }

    private async Task ReplaceAsync(string from, string to)
    {
        await Draft.FillAsync((await Draft.InputValueAsync()).Replace(from, to, StringComparison.Ordinal));
        await Button("Save").ClickAsync();
    }
}

namespace Synod.Api.Console.Tests;

public sealed class AccessTests(Site site) : BrowserTest(site)
{
    private static readonly string[] DataPaths =
        ["status", "events", "user", "registers", "objects", "buckets", "tree"];

    private static readonly string[] RootPaths = ["objects?group=objects-1&oid=0", "buckets?key=a/b", "tree?key=/"];

    [Fact]
    public async Task With_users_an_open_console_asks_for_a_login_and_shows_only_what_the_user_may_read()
    {
        await PutAsync("ann", "");
        await CallAsync("auth/user/add", new { name = "root", password = "secret" });
        await CallAsync("auth/user/grant", new { user = "root", role = "root" });
        await CallAsync("auth/user/add", new { name = "ann", password = "hers" });
        await CallAsync("auth/role/add", new { name = "own" });
        await CallAsync(
            "auth/role/grant",
            new { name = "own", perm = new { permType = 2, key = Bytes("a"), range_end = Bytes("b") } });
        await CallAsync("auth/user/grant", new { user = "ann", role = "own" });
        await Page.GotoAsync("/#keys");
        await SeeAsync("Keys", "h1");
        await CallAsync("auth/enable", new { });
        try
        {
            await Assert.AllAsync(DataPaths, async path => Assert.Equal(401, await StatusAsync("console/" + path)));
            await LogInAsync("wrong");
            await SeeAsync("authentication failed");
            await AssertAccessibleAsync();
            await LogInAsync("hers");
            await SeeAsync("Logged in as ann", "header");
            await SeeAsync("ann", "table");
            await Button("Watch").ClickAsync();
            await SeeAsync("Watching a");
            await Button("ann").ClickAsync();
            await Button("Edit").ClickAsync();
            await Page.Locator("textarea").FillAsync("unsaved");
            var root = await CallAsync("auth/authenticate", new { name = "root", password = "secret" });
            await CallAsync("auth/user/changepw", new { name = "ann", password = "new" }, (string)root["token"]!);
            await LogInAsync("new");
            await Expect(Page.Locator("textarea")).ToHaveValueAsync("unsaved");
            await Page.GotoAsync("/#buckets");
            await SeeAsync("needs the role root");
            var ann = await Page.EvaluateAsync<string>("sessionStorage['synod-token']");
            await Assert.AllAsync(
                RootPaths, async path => Assert.Equal(403, await StatusAsync("console/" + path, token: ann)));
            Assert.Empty(await Page.Context.CookiesAsync());
            await Button("Log out").ClickAsync();
            await SeeAsync("Log in", "h1");
        }
        finally
        {
            var login = await CallAsync("auth/authenticate", new { name = "root", password = "secret" });
            await CallAsync("auth/disable", new { }, (string)login["token"]!);
            await CallAsync("auth/user/delete", new { name = "root" });
        }
    }

    [Theory]
    [InlineData("evil.example", 421, 403)]
    [InlineData("localhost.evil.example", 421, 403)]
    [InlineData("localhost:1", 200, 200)]
    [InlineData("[::1]:1", 200, 200)]
    public async Task A_site_that_points_its_name_to_the_node_gets_no_data(string host, int console, int gateway)
    {
        await Assert.AllAsync(
            DataPaths, async path => Assert.Equal(console, await StatusAsync("console/" + path, host)));
        Assert.Equal(gateway, await StatusAsync("v3/maintenance/status", host, "http://" + host));
    }

    [Fact]
    public async Task Another_site_can_neither_write_nor_frame_the_console()
    {
        Assert.Equal(403, await StatusAsync("v3/kv/put", origin: "http://evil.example"));
        var policy = (await Page.GotoAsync("/"))!.Headers["content-security-policy"];
        Assert.Contains("frame-ancestors 'none'", policy, StringComparison.Ordinal);
    }

    private async Task LogInAsync(string password)
    {
        await Page.GetByLabel("User").FillAsync("ann");
        await Page.GetByLabel("Password").FillAsync(password);
        await Button("Log in").ClickAsync();
    }

    private async Task<int> StatusAsync(string path, string? host = null, string? origin = null, string token = "")
    {
        using var request =
            new HttpRequestMessage(origin is null ? HttpMethod.Get : HttpMethod.Post, $"{Dev.UrlOf(1)}/{path}");
        request.Headers.Host = host;
        request.Headers.TryAddWithoutValidation("Authorization", token);
        request.Headers.Add("Origin", origin is null ? [] : new[] { origin });
        using var answer = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return (int)answer.StatusCode;
    }
}

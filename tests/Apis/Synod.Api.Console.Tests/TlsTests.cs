using System.Diagnostics;
using System.Text.Json.Nodes;
using Synod.EndToEnd.Tests;

namespace Synod.Api.Console.Tests;

/// <summary>A server with <c>--certs</c>, whose users log in with the certificates of their browsers.</summary>
public sealed class TlsTests(Site site, TlsTests.Server server) : BrowserTest(site), IClassFixture<TlsTests.Server>
{
    [Fact]
    public async Task A_user_with_one_prefix_starts_there_and_can_read_edit_watch_and_restore()
    {
        await OpenAsync("shop", "keys");
        await SeeAsync("Logged in as shop", "header");
        await Expect(Page.GetByLabel("Prefix")).ToHaveValueAsync("shop/");
        await Button("Up").ClickAsync();
        await Button("Watch").ClickAsync();
        await SeeAsync("Watching all keys");
        await Expect(Page.Locator("[aria-label=Keys] td:first-child")).ToHaveTextAsync(["shop/limit"]);
        await Button("shop/limit").ClickAsync();
        await EditAsync("changed");
        await SeeAsync("shop/limit = changed", ".feed");
        await Page.GetByText("Restore").ClickAsync();
        await SeeValueAsync("of shop/limit");
        await AssertAccessibleAsync();

        await Page.GetByLabel("Prefix").FillAsync("secret/");
        await Button("Show").ClickAsync();
        await SeeAsync("The user shop may not read keys that begin with secret/.");
        await Page.GotoAsync($"{server.Url}/#keys?key=secret/plan");
        await Expect(Page.Locator("#problem")).ToHaveTextAsync("Your user has no permission for this.");
        await Link("Locks").ClickAsync();
        await SeeAsync("No locks.");
        await Link("Schedules").ClickAsync();
        await SeeAsync("No scheduled jobs");
    }

    [Fact]
    public async Task A_user_sees_all_its_prefixes_and_no_buttons_for_what_it_may_not_change()
    {
        await OpenAsync("reader", "keys");
        await Expect(Page.Locator("[aria-label=Keys] td:first-child")).ToHaveTextAsync(["prices/tea", "shop/limit"]);
        await Button("prices/tea").ClickAsync();
        await SeeAsync("You may only read this key.");
        await Expect(Page.GetByText("Edit").Or(Button("Delete")).Or(Button("New key"))).ToHaveCountAsync(0);
        await Expect(Link("Tree")).ToBeHiddenAsync();
        await Page.GotoAsync($"{server.Url}/#tree");
        await SeeAsync("This page needs the role root, which the user reader lacks.");
    }

    [Fact]
    public async Task A_user_learns_nothing_of_the_Redis_keys_of_others()
    {
        await OpenAsync("reader", "registers");
        await Expect(Page.Locator("td:first-child")).ToHaveTextAsync(["prices/tea"]);
        await Button("Next").ClickAsync();
        await Expect(Page.Locator("td:first-child")).ToHaveTextAsync(["shop/limit"]);
        await Expect(Button("Next")).ToBeDisabledAsync();
        await Button("shop/limit").ClickAsync();
        await SeeValueAsync("in Redis");

        Assert.Equal(Convert.ToBase64String(Bytes("shop/")), (string?)(await ReadAsync("prefix", ""))["next"]);
        Assert.Equal("""{"registers":[],"next":null}""", (await ReadAsync("prefix", "secret/")).ToJsonString());
        Assert.Equal("Your user may not read this key.", (string?)(await ReadAsync("key", "secret/plan"))["message"]);

        async Task<JsonNode> ReadAsync(string name, string value) => JsonNode.Parse(await Page.EvaluateAsync<string>(
            "([name, value]) => fetch(`console/registers?${name}=${btoa(value)}`).then(answer => answer.text())",
            new[] { name, value }))!;
    }

    [Fact]
    public async Task The_usage_of_a_user_has_only_its_own_part()
    {
        await OpenAsync("shop", "usage");
        await SeeAsync("You see only your own part.");
        await Expect(Page.Locator("[aria-label=Keys] .label")).ToHaveTextAsync(["shop/"]);
        await Expect(Page.Locator("[aria-label='Redis keys'] .label")).ToHaveTextAsync(["shop/"]);
        await Link("Keys").ClickAsync();
        await SeeAsync("shop/limit");
        await Link("Usage").ClickAsync();
        await SeeAsync("shop etcd", "[aria-label=Requests]");
        await Expect(Page.Locator("[aria-label=Requests]")).Not.ToContainTextAsync("root");
    }

    [Fact]
    public async Task New_permissions_show_without_a_reload()
    {
        await OpenAsync("late", "keys");
        await SeeAsync("The user late may not read any keys.");
        await server.AsRootAsync("user", "add", "late", "--prefix", "prices/");
        await SeeAsync("prices/tea");
    }

    private async Task OpenAsync(string user, string page)
    {
        await UseTabAsync(new()
        {
            // The browser has no authority of this test. The server does check the certificate of the browser.
            IgnoreHTTPSErrors = true,
            ClientCertificates =
            [
                new()
                {
                    Origin = server.Url,
                    CertPath = server.FileOf($"{user}.crt"),
                    KeyPath = server.FileOf($"{user}.key"),
                },
            ],
        });
        await Page.GotoAsync($"{server.Url}/#{page}");
    }

    public sealed class Server : IAsyncLifetime
    {
        private readonly string _directory = Directory.CreateTempSubdirectory("synod-tls-").FullName;
        private readonly int _port = TestPorts.Take(4);
        private Process _process = null!;

        public string Url => $"https://127.0.0.1:{_port}";

        public string FileOf(string name) => Path.Combine(_directory, name);

        public Task AsRootAsync(params string[] command) => Programs.SynodAsync(
        [
            .. command, "--endpoints", Url, "--cacert", FileOf("ca.crt"), "--cert", FileOf("root.crt"),
            "--key", FileOf("root.key"), "--timeout", "90",
        ]);

        public async ValueTask InitializeAsync()
        {
            await Programs.SynodAsync("certs", "init", "--directory", _directory);
            await Programs.SynodAsync("certs", "member", "n1=127.0.0.1", "--directory", _directory);
            await Programs.SynodAsync("certs", "user", "root", "shop", "reader", "late", "--directory", _directory);
            await StartAsync();
            await AsRootAsync("user", "add", "shop", "--prefix", "shop/");
            await AsRootAsync("user", "add", "reader", "--prefix", "shop/", "--prefix", "prices/", "--read-only");
            await AsRootAsync("user", "add", "late");
            string[] keys = ["prices/tea", "secret/plan", "shop/limit"];
            await Task.WhenAll(keys.Select(key => AsRootAsync("put", key, $"of {key}")));
            // These keys fill the first page of Redis keys, which lies between the two prefixes of reader.
            var others = Enumerable.Range(0, 30).Select(static i => $"secret/{i}");
            await Programs.RunAsync("redis-cli",
            [
                "-e", "-p", $"{_port + 2}", "--tls", "--cacert", FileOf("ca.crt"), "--cert", FileOf("root.crt"),
                "--key", FileOf("root.key"), "mset",
                .. keys.Concat(others).SelectMany(key => new[] { key, "in Redis" }),
            ]);
        }

        public async ValueTask DisposeAsync()
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
            Directory.Delete(_directory, recursive: true);
        }

        private async Task StartAsync()
        {
            var peer = $"https://127.0.0.1:{_port + 1}";
            _process = Process.Start(new ProcessStartInfo(await SynodExecutable.PathAsync(),
            [
                "serve", "--name", "n1", "--data-dir", FileOf("data"), "--certs", _directory, "--require-auth",
                "--log-level", "error",
                "--listen-client-urls", Url, "--advertise-client-urls", Url,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--listen-redis-urls", $"rediss://127.0.0.1:{_port + 2}",
                "--listen-zookeeper-urls", $"zookeepers://127.0.0.1:{_port + 3}",
            ]))!;
            await Programs.RunAsync(
                "curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--retry", "90", "--retry-delay", "1",
                "--retry-all-errors", "--cacert", FileOf("ca.crt"), "--cert", FileOf("root.crt"),
                "--key", FileOf("root.key"), $"{Url}/readyz");
        }
    }
}

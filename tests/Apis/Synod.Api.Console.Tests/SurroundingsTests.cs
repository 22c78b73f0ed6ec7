using System.Text.Json.Nodes;

namespace Synod.Api.Console.Tests;

/// <summary>The console with proxies, strict browsers, dead connections and a store that is replaced.</summary>
public sealed class SurroundingsTests(Site site) : BrowserTest(site)
{
    private const string Selected = "[aria-label='Selected key']";

    [Fact]
    public async Task A_save_does_not_overwrite_another_value_with_the_same_revision()
    {
        await PutAsync("restored", "unseen");
        await ShowKeyAsync("restored");
        var earlier = await CallAsync("kv/range", new { key = Bytes("restored") });
        earlier["kvs"]![0]!["value"] = Convert.ToBase64String(Bytes("seen"));
        await Page.RouteAsync("**/kv/range", route => route.Request.PostData == """{"key":"cmVzdG9yZWQ="}"""
            ? route.FulfillAsync(new() { Body = earlier.ToJsonString() })
            : route.ContinueAsync());
        await Button("restored").ClickAsync();
        await SeeValueAsync("seen");
        await Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
        await EditAsync("mine");
        await SeeAsync("Another client has changed this key");
    }

    [Fact]
    public async Task An_unsaved_value_is_discarded_only_after_a_question()
    {
        await PutAsync("draft", "");
        await ShowKeyAsync("draft");
        await Button("draft").ClickAsync();
        await Button("Edit").ClickAsync();
        await Page.Locator("textarea").FillAsync("unsaved");
        await Page.EvaluateAsync("window.asked = 0; window.confirm = () => !++asked; 0");
        await Button("New key").ClickAsync();
        await Page.GetByRole(AriaRole.Link, new() { Name = "Groups" }).ClickAsync();
        await Page.WaitForFunctionAsync("() => asked === 2 && location.hash === '#keys?prefix=draft&key=draft'");
        await Expect(Page.Locator("textarea")).ToHaveValueAsync("unsaved");
    }

    [Fact]
    public async Task A_selected_key_shows_its_middle_and_its_invisible_letters()
    {
        var stem = "middle/" + new string('x', 150);
        await PutAsync(stem + "\u3164" + stem, "");
        await ShowKeyAsync(stem);
        await Page.Locator("td button", new() { HasText = "middle/" }).ClickAsync();
        await SeeAsync(@"x\xe3\x85\xa4middle/", Selected);
    }

    [Fact]
    public async Task A_watch_ends_if_its_connection_dies_silently()
    {
        await Page.Clock.InstallAsync();
        await Page.RouteWebSocketAsync("**/watch", socket => socket.OnMessage(frame =>
        {
            if (frame.Text!.Contains("create_request", StringComparison.Ordinal))
            {
                socket.Send("""{"result":{"created":true}}""");
            }
        }));
        await Page.GotoAsync("/#keys");
        await Button("Watch").ClickAsync();
        await SeeAsync("Watching all keys");
        await Page.Clock.FastForwardAsync(15_000);
        await Page.Clock.FastForwardAsync(15_000);
        await SeeAsync("The watch has ended: the node does not answer");
    }

    [Fact]
    public async Task The_console_works_if_a_proxy_buffers_the_events()
    {
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Page.Clock.InstallAsync();
        await Page.RouteAsync("**/events", _ => { held.TrySetResult(); });
        await Page.GotoAsync("/#groups");
        await held.Task.WaitAsync(DevTerminal.Patience);
        await Page.Clock.FastForwardAsync(5_000);
        await SeeAsync("Groups", "h1");
    }

    [Fact]
    public async Task The_console_works_if_others_have_all_streams_of_the_node()
    {
        await Page.RouteAsync("**/events", route => route.FulfillAsync(new() { Status = 503 }));
        await Page.GotoAsync("/#groups");
        await SeeAsync("Groups", "h1");
    }

    [Claim("14")]
    [Fact]
    public async Task The_console_works_with_blocked_site_data_and_a_password_in_the_address()
    {
        await Page.AddInitScriptAsync("""
            const refuse = () => { throw new DOMException('Access is denied.', 'SecurityError'); };
            for (const name of ['localStorage', 'sessionStorage']) Object.defineProperty(window, name, { get: refuse });
            navigator.locks.request = async () => refuse();
            """);
        await Page.GotoAsync(Dev.UrlOf(1).Replace("//", "//user:password@", StringComparison.Ordinal) + "/#groups");
        await SeeAsync("Groups", "h1");
        await Button("Theme: switch between dark and light").ClickAsync();
    }

    [Fact]
    public async Task The_console_says_that_its_address_leads_to_another_cluster()
    {
        var report = JsonNode.Parse(await Http.GetStringAsync(new Uri($"{Dev.UrlOf(1)}/console/status")))!;
        var first = report.ToJsonString();
        report["cluster"] = "abc";
        var isFirst = true;
        await Page.RouteAsync("**/events", route =>
        {
            var events = (isFirst ? $"data: {first}\n\n" : "") + $"data: {report.ToJsonString()}\n\n";
            isFirst = false;
            return route.FulfillAsync(new() { Body = events });
        });
        await Page.GotoAsync("/");
        await SeeAsync("another cluster", "#problem");
        await SeeAsync("Cluster abc, as n1 sees it");
    }

    private async Task ShowKeyAsync(string prefix)
    {
        await Page.GotoAsync("/#keys");
        await Page.GetByLabel("Prefix").FillAsync(prefix);
        await Button("Show").ClickAsync();
    }
}

using System.Threading.Channels;
using Synod.Hosting.Product;

namespace Synod.Api.Console.Tests;

public sealed class ConsoleTests(Site site) : BrowserTest(site)
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [Fact]
    public async Task Every_page_shows_its_data_as_text_and_is_accessible()
    {
        await CallAsync("lease/grant", new { ID = 0xabc, TTL = 3600 });
        await CallAsync("lock/lock", new { name = Bytes(Markup), lease = 0xabc });
        await PutAsync(Markup + "/abc-1", "", 0xabc);
        await CallAsync("election/campaign", new { name = Bytes("scheduler"), lease = 0xabc, value = Bytes(Markup) });
        await SetRegisterAsync(Markup);
        await Page.GotoAsync("/");
        foreach (var (page, text) in new[]
        {
            ("Overview", "lag 0"), ("Members", ProductVersion.Text.Split('+')[0]), ("Groups", "objects-1"),
            ("Check", "authentication is off"),
            ("Alarms", "No alarm"), ("Keys", Markup), ("Registers", Markup), ("Objects", "objects-1"),
            ("Leases", Markup), ("Locks", Markup + " 2 in the queue"), ("Elections", Markup),
        })
        {
            await Page.GetByRole(AriaRole.Link, new() { Name = page }).PressAsync("Enter");
            await SeeAsync(page, "h1");
            await SeeAsync(text);
            await Expect(Page.Locator("main img")).ToHaveCountAsync(0);
            await AssertAccessibleAsync();
            await AssertNothingIsOutOfViewOnAPhoneAsync();
        }
        await Page.GotoAsync("/#leases");
        await Button("Revoke abc").ClickAsync();
        await SeeAsync("No leases");
    }

    [Fact]
    public async Task A_node_that_is_killed_in_the_terminal_shows_on_the_map_and_comes_back()
    {
        await Page.GotoAsync("/");
        await SeeAsync("Healthy", "#health");
        await Dev.PressAsync("l", "leads now, after");
        await Dev.PressAsync("3", "2 of 3 up");
        await SeeAsync("unreachable", "[data-member=n3]");
        await Dev.PressAsync("1", "no quorum");
        await SeeAsync("Open n2", "#offline");
        await SeeAsync("What you see is from", "#offline");
        await Expect(Page.Locator(".outlook b")).ToHaveTextAsync(["Unknown", "Unknown", "Unknown", "Unknown"]);
        await Expect(Page.Locator(".tiles b").First).ToHaveTextAsync("unknown");
        await Link("Groups").ClickAsync();
        await Expect(Page.Locator("tbody tr").First).ToContainTextAsync("keysunknownunknown");
        await Dev.PressAsync("13", "leads, 3 of 3 up");
        await SeeAsync("Healthy", "#health");
    }

    [Fact]
    public async Task A_key_is_created_watched_edited_and_deleted_without_overwriting_another_client()
    {
        await ShowKeysAsync("edit/ä");
        await Button("Watch").ClickAsync();
        await SeeAsync("Watching edit/ä");
        await Button("New key").ClickAsync();
        await Page.Locator("textarea").FillAsync("one");
        await Button("Save").ClickAsync();
        await SeeAsync("one", "[aria-label=History]");
        await PutAsync("edit/ä", Markup);
        await SeeAsync(Markup, ".feed");
        await EditAsync("stale");
        await SeeAsync("Another client has changed this key");
        await Button("edit/ä").ClickAsync();
        await SeeAsync(Markup, "[aria-label=History]");
        await EditAsync("three");
        await Expect(Page.Locator("[aria-label=History] ins")).ToHaveTextAsync(["three", Markup]);
        await AssertAccessibleAsync();
        await Button("Delete").ClickAsync();
        await SeeAsync("No key begins with edit/ä.");
    }

    [Fact]
    public async Task A_binary_value_is_edited_as_Base64()
    {
        await CallAsync("kv/put", new { key = Bytes("binary"), value = "/wAN" });
        await ShowKeysAsync("binary");
        await Button("binary").ClickAsync();
        await Button("Edit").ClickAsync();
        await Button("Save").ClickAsync();
        await Expect(Page.Locator("[aria-label=History] li")).ToContainTextAsync(["The same value", @"\xff\x00\x0d"]);
    }

    [Theory]
    [InlineData("keys")]
    [InlineData("registers")]
    public async Task A_long_list_has_pages(string page)
    {
        await Task.WhenAll(Enumerable.Range(10, 27).Select(
            i => page == "keys" ? PutAsync($"long/{i}", "") : SetRegisterAsync($"long/{i}")));
        await ShowKeysAsync("long/", page);
        await SeeAsync("long/34");
        await Button("Next").ClickAsync();
        await Expect(Page.Locator("td:first-child")).ToHaveTextAsync(["long/35", "long/36"]);
        await Expect(Button("Next")).ToBeDisabledAsync();
        await Button("Previous").ClickAsync();
        await SeeAsync("long/10");
    }

    [Fact]
    public async Task Keys_are_in_folders_and_have_links()
    {
        const string Odd = "tree/b&#+ ä/" + Markup;
        var many = Enumerable.Range(10, 60).Select(static i => $"tree/d/{i}");
        string[] keys = ["tree/a", Odd, Odd + "2", "tree/c/alone", .. many, "tree/e"];
        await Task.WhenAll(keys.Select(key => PutAsync(key, "value of " + key)));
        await Page.GotoAsync("/#keys?prefix=tree/");
        var names = Page.Locator("[aria-label=Keys] td:first-child");
        string[] top = ["tree/a", "tree/b&#+ ä/", "tree/c/alone", "tree/d/", "tree/e"];
        await Expect(names).ToHaveTextAsync(top);
        await Button("tree/d/").ClickAsync();
        await SeeAsync("tree/d/34");
        await Button("Up").ClickAsync();
        await Expect(names).ToHaveTextAsync(top);
        await Page.GoBackAsync();
        await SeeAsync("tree/d/34");
        await Button("Up").ClickAsync();
        await Button("tree/b&#+ ä/").ClickAsync();
        await Button(Odd).ClickAsync();
        await SeeValueAsync("value of " + Odd);
        await Page.ReloadAsync();
        await SeeValueAsync("value of " + Odd);
        await Expect(names).ToHaveTextAsync([Odd, Odd + "2"]);
        await Page.GotoAsync("/#keys?key=tree/none");
        await SeeAsync("There is no key tree/none.");
    }

    [Fact]
    public async Task Collections_show_their_content_as_text()
    {
        var text = new string('x', 150);
        var start = text[..60] + "…";
        await RedisAsync($"HSET content/hash a {text} b {text} \"{Markup}\" 1", ":3");
        await RedisAsync("RPUSH content/list b a", ":2");
        await RedisAsync("SADD content/set m", ":1");
        await RedisAsync("ZADD content/ranks -1.5 m", ":1");
        await Page.GotoAsync("/#registers?prefix=content/");
        foreach (var (key, cells) in new (string, string[])[]
        {
            ("hash", ["a", start, "b", start, Markup, "1"]), ("list", ["0", "b", "1", "a"]), ("set", ["m"]),
            ("ranks", ["m", "-1.5"]),
        })
        {
            await Button($"content/{key}").ClickAsync();
            await Expect(Page.Locator("[aria-label=Content] td")).ToHaveTextAsync(cells);
        }
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task A_lock_is_freed_by_a_button_at_its_holder_after_a_warning_about_its_other_keys()
    {
        await CallAsync("lease/grant", new { ID = 0x51, TTL = 3600 });
        await CallAsync("lease/grant", new { ID = 0x52, TTL = 3600 });
        await PutAsync("stuck/51", "", 0x51);
        await PutAsync("services/worker", "", 0x51);
        await PutAsync("stuck/52", "", 0x52);
        var question = "";
        Page.Dialog += (_, dialog) => question = dialog.Message;
        await Page.GotoAsync("/#locks?prefix=stuck");
        await Button("Release stuck/51").ClickAsync();
        await Expect(Button("Release stuck/52")).ToBeVisibleAsync();
        Assert.Contains("also deletes 1 other key, such as services/worker", question, StringComparison.Ordinal);
        Assert.Null(await GetAsync("services/worker"));
        await Button("Release stuck/52").ClickAsync();
        await SeeAsync("No locks below stuck.");
    }

    [Fact]
    public async Task An_alarm_is_shown_and_disarmed()
    {
        await Page.GotoAsync("/#alarms");
        await CallAsync(
            "maintenance/alarm", new { action = "ACTIVATE", alarm = "NOSPACE", memberID = "18446744073709551613" });
        await SeeAsync("NOSPACE", "#health");
        await Button("Disarm").ClickAsync();
        await SeeAsync("No alarm");
    }

    [Fact]
    public async Task Similar_keys_look_different()
    {
        var stem = new string('x', 300);
        string[] keys = ["a", "a ", "a b", "a  b", "\0", @"\x00", stem + "1", stem + "2"];
        await Task.WhenAll(keys.Select(key => PutAsync("similar/" + key, "")));
        await ShowKeysAsync("similar/");
        var names = Page.Locator("td code", new() { HasText = "similar/" });
        await Expect(names).ToHaveCountAsync(keys.Length);
        Assert.Distinct(await names.AllInnerTextsAsync());
    }

    [Fact]
    public async Task A_slow_save_is_sent_once_and_does_not_replace_a_later_selection()
    {
        await Task.WhenAll(PutAsync("slow/a", ""), PutAsync("slow/b", ""));
        var held = Channel.CreateUnbounded<IRoute>();
        await Page.RouteAsync("**/kv/txn", route => held.Writer.TryWrite(route));
        await ShowKeysAsync("slow/");
        await Button("slow/a").ClickAsync();
        await Button("Edit").ClickAsync();
        await Button("Save").DblClickAsync();
        await Button("slow/b").ClickAsync();
        await SeeAsync("slow/b", "[aria-label='Selected key']");
        await (await held.Reader.ReadAsync()).ContinueAsync();
        await Expect(Page.Locator("[aria-label=Keys] td:nth-child(2)")).ToHaveTextAsync(["2", "1"]);
        await PutAsync("slow/c", "");
        await SeeAsync("slow/c");
        await SeeAsync("slow/b", "[aria-label='Selected key']");
        Assert.Equal(0, held.Reader.Count);
    }

    [Fact]
    public async Task Selected_text_outlasts_a_report()
    {
        await Page.GotoAsync("/");
        await SeeAsync("Last backup", ".outlook");
        await SeeAsync("Leader", ".tiles");
        await Page.EvaluateAsync("""
            getSelection().selectAllChildren(document.querySelector('.tiles span'));
            document.querySelector('.map').remove();
            """);
        await Expect(Page.Locator(".map")).ToBeVisibleAsync();
        Assert.Equal("Leader", await Page.EvaluateAsync<string>("getSelection().toString()"));
    }

    [Fact]
    public async Task More_windows_work_than_the_browser_has_connections()
    {
        await Page.GotoAsync("/#groups");
        for (var i = 0; i < 6; i++)
        {
            var window = await Page.RunAndWaitForPopupAsync(() => Page.EvaluateAsync("void open('/#groups')"));
            await Expect(window.Locator("h1")).ToHaveTextAsync("Groups");
        }
    }

    /// <summary>A menu or a table can scroll sideways within a page that is narrow enough.</summary>
    private async Task AssertNothingIsOutOfViewOnAPhoneAsync()
    {
        await Page.SetViewportSizeAsync(360, 800);
        Assert.Empty(await Page.EvaluateAsync<string[]>("""
            [...document.querySelectorAll('nav a, td')].filter(each => each.getBoundingClientRect().right > 360)
              .map(each => `${location.hash}: ${each.textContent}`)
            """));
    }

    private async Task ShowKeysAsync(string prefix, string page = "keys")
    {
        await Page.GotoAsync("/#" + page);
        await Button("Show").PressAsync("/");
        await Page.Keyboard.TypeAsync(prefix + "\n");
    }

    private Task SetRegisterAsync(string key) => RedisAsync($"SET \"{key}\" value", "+OK");
}

using System.Text.Json.Nodes;
using System.Threading.Channels;

namespace Synod.Api.Console.Tests;

public sealed class HistoryTests(Site site) : BrowserTest(site)
{
    private ILocator Entries => Page.Locator("[aria-label=History] > li");

    [Fact]
    public async Task The_history_marks_a_change_in_the_middle_of_a_long_value_and_opens_each_version()
    {
        var filler = new string('x', 190);
        var first = await PutAsync("history/json", $$"""{"a":"{{filler}}","limit":100,"b":"{{filler}}"}""");
        await PutAsync("history/json", $$"""{"a":"{{filler}}","limit":250,"b":"{{filler}}"}""");
        await PutAsync("history/json", $$"""{"a":"{{filler}} new {{filler}}","limit":250,"b":"{{filler}}"}""");
        await Page.GotoAsync("/#keys?key=history/json");
        await Expect(Entries.Nth(1).Locator("mark")).ToHaveTextAsync(["100", "250"]);
        await Expect(Entries.First.Locator("ins mark")).ToContainTextAsync(" new ");
        await Button($"Open revision {first}").ClickAsync();
        await Expect(Entries.Last.Locator("pre")).ToContainTextAsync($"\"limit\": 100, \"b\": \"{filler}\"");
        await SeeAsync("synod undo");
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task An_old_value_comes_back_as_a_new_write_unless_the_key_has_changed_meanwhile()
    {
        var good = await PutAsync("history/back", "good");
        await PutAsync("history/back", "bad");
        await Page.GotoAsync("/#keys?key=history/back");

        // The other write comes after the page has compared the value, so only the transaction can notice it.
        await Page.RouteAsync("**/kv/txn", WriteBeforeAsync, new() { Times = 1 });
        await Button($"Restore revision {good}").ClickAsync();
        await SeeAsync("Another client has changed this key", "#problem");
        Assert.Equal("unseen", await GetAsync("history/back"));

        await Page.ReloadAsync();
        await Button($"Restore revision {good}").ClickAsync();
        await Expect(Entries).ToHaveCountAsync(4);
        Assert.Equal("good", await GetAsync("history/back"));

        async Task WriteBeforeAsync(IRoute route)
        {
            await PutAsync("history/back", "unseen");
            await route.ContinueAsync();
        }
    }

    [Fact]
    public async Task A_deleted_key_is_found_and_comes_back_unless_it_exists_again()
    {
        var first = await PutAsync("history/gone", "first life");
        await DeleteAsync("history/gone");
        var second = await PutAsync("history/gone", "second life");
        await DeleteAsync("history/gone");
        await Page.GotoAsync("/#keys?prefix=history/gone");
        await Button("Look for it in the history").ClickAsync();
        await Expect(Entries).ToContainTextAsync(["deleted", "second life", "deleted", "first life"]);
        await Button($"Restore revision {first}").ClickAsync();
        await SeeValueAsync("first life");

        await Button("Delete").ClickAsync();
        await SeeAsync("There is no key history/gone.");
        await PutAsync("history/gone", "unseen");
        await Button($"Restore revision {second}").ClickAsync();
        await SeeAsync("This key exists.", "#problem");
        Assert.Equal("unseen", await GetAsync("history/gone"));
    }

    [Fact]
    public async Task A_key_whose_lease_has_ended_cannot_come_back()
    {
        await CallAsync("lease/grant", new { ID = 31, TTL = 3600 });
        await PutAsync("history/leased", "owner", 31);
        await CallAsync("lease/revoke", new { ID = 31 });
        await Page.GotoAsync("/#keys?key=history/leased");
        await Expect(Entries).ToContainTextAsync(["deleted", "leased"]);
        await Expect(Entries.GetByText("Restore")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task A_long_history_loads_in_steps_and_ends_at_a_compaction()
    {
        await PutAsync("history/long", "compacted");
        var revision = await PutAsync("history/long", "oldest");
        for (var i = 0; i < 6; i++)
        {
            await PutAsync("history/long", $"{i}");
        }
        await DeleteAsync("history/long");
        await CallAsync("kv/compaction", new { revision });
        await Page.GotoAsync("/#keys?key=history/long");
        await Expect(Entries).ToHaveCountAsync(5);
        await Button("Older versions").ClickAsync();
        await Expect(Entries.Nth(7)).ToContainTextAsync("oldest");
        await Expect(Entries.Last).ToHaveTextAsync("Older versions are compacted.");
        await Expect(Button("Older versions")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_form_is_locked_during_a_slow_save_and_keeps_its_text_after_a_failed_one()
    {
        var old = await PutAsync("history/slow", "old");
        await PutAsync("history/slow", "");
        var held = Channel.CreateUnbounded<IRoute>();
        await Page.RouteAsync("**/kv/txn", route => held.Writer.TryWrite(route));
        await Page.GotoAsync("/#keys?key=history/slow");
        await Expect(Entries).ToHaveCountAsync(2);
        await EditAsync("first");
        var slow = await held.Reader.ReadAsync();
        await Expect(Page.Locator("textarea")).Not.ToBeEditableAsync();
        await Expect(Button("Save")).ToBeDisabledAsync();
        await Expect(Button($"Restore revision {old}")).ToBeDisabledAsync();
        await Expect(Page.GetByText("Saving …")).ToBeVisibleAsync();

        await slow.AbortAsync();
        await SeeAsync("its outcome is unknown", "#problem");
        await Expect(Page.Locator("textarea")).ToHaveValueAsync("first");
        await Page.Locator("textarea").FillAsync("second");
        await Button("Save").ClickAsync();
        await (await held.Reader.ReadAsync()).ContinueAsync();
        await SeeValueAsync("second");
    }

    private Task<JsonNode> DeleteAsync(string key) => CallAsync("kv/deleterange", new { key = Bytes(key) });
}

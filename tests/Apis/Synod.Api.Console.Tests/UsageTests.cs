namespace Synod.Api.Console.Tests;

public sealed class UsageTests(Site site) : BrowserTest(site)
{
    private ILocator Labels => Page.Locator("[aria-label=Keys] .label");

    [Fact]
    public async Task The_bars_are_sorted_and_to_scale_and_lead_down_to_a_value()
    {
        const string Odd = "usage/<b>&#ä/";
        await PutAsync("usage/small/a", new string('s', 100_000));
        await PutAsync(Odd + "a", new string('a', 100_000));
        await PutAsync(Odd + "b", new string('b', 300_000));
        await PutAsync("usage/tiny", "");
        await Page.GotoAsync("/#usage");
        await Bar("usage/").ClickAsync();
        await Expect(Labels).ToHaveTextAsync([Odd, "usage/small/", "usage/tiny"]);
        await Expect(Bar(Odd)).ToContainTextAsync("2 keys");
        var largest = await Bar(Odd).Locator(".solid").BoundingBoxAsync();
        var quarter = await Bar("usage/small/").Locator(".solid").BoundingBoxAsync();
        Assert.Equal(0.25, quarter!.Width / largest!.Width, tolerance: 0.01);
        await AssertAccessibleAsync();

        await Bar(Odd).ClickAsync();
        await Expect(Labels).ToHaveTextAsync([Odd + "b", Odd + "a"]);
        await Page.ReloadAsync();
        await Link("usage/").ClickAsync();
        await Expect(Labels).ToHaveCountAsync(3);
        await Page.GoBackAsync();
        await Bar(Odd + "b").ClickAsync();
        await Expect(Value).ToContainTextAsync("bbb");
    }

    [Fact]
    public async Task Recent_requests_appear_by_user_and_protocol_while_the_space_is_counted_once()
    {
        var counts = 0;
        await Page.RouteAsync("**/usage/space*", route =>
        {
            Interlocked.Increment(ref counts);
            return route.ContinueAsync();
        });
        await Page.GotoAsync("/#usage");
        await SeeAsync("Counted on n1");
        await RedisAsync("SET usage value", "+OK");
        await SeeAsync("no login redis", "[aria-label=Requests]");
        await Page.RunAndWaitForResponseAsync(() => Button("15 min").ClickAsync(), "**/usage/load?seconds=900");
        await AssertAccessibleAsync();
        Assert.Equal(1, counts);
    }

    [Fact]
    public async Task A_partial_answer_and_an_older_member_are_named()
    {
        await Page.RouteAsync("**/usage/space*", route => route.FulfillAsync(new() { Status = 404 }));
        await Page.RouteAsync("**/usage/load*", route => route.FulfillAsync(new()
        {
            Body = """{"rows":[],"members":["n1"],"missing":["The requests of n3 are missing."]}""",
        }));
        await Page.GotoAsync("/#usage");
        await SeeAsync("This member is too old to count its usage.");
        await SeeAsync("The requests of n3 are missing.");
    }

    private ILocator Bar(string name) =>
        Page.Locator("[aria-label=Keys] a", new() { Has = Page.GetByText(name, new() { Exact = true }) });
}

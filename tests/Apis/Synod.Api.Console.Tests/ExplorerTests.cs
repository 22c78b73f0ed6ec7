using System.Diagnostics;
using Synod.EndToEnd.Tests;

namespace Synod.Api.Console.Tests;

public sealed class ExplorerTests(Site site) : BrowserTest(site)
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_hints_solve_all_tasks_and_lead_to_a_shortest_counter_example()
    {
        await Page.GotoAsync("/learn");
        await Page.GetByRole(AriaRole.Link, new() { Name = "Next" }).ClickAsync(new() { Timeout = 120_000 });
        List<int> ranks = [];
        foreach (var (title, steps, answer) in new[]
        {
            ("Two rivals", 8, "have promised to refuse"), ("A forgotten promise", 5, "relies on it"),
            ("A dead leader", 9, "has red on disk"), ("A race for a register", 10, "had to read again"),
            ("A lost tombstone", 8, "a3 has the tombstone"), ("A change of members", 3, "of the old members"),
            ("Split this transaction", 8, "before t1 had locked"),
        })
        {
            await SeeAsync(title, "h1");
            for (var step = 0; step < steps; step++)
            {
                await MoveAsync("Show me a step");
            }
            var answers = await Page.Locator(".quiz button").AllTextContentsAsync();
            ranks.Add(answers.OrderBy(static text => text.Length).ToList().FindIndex(text => text.Contains(answer)));
            await Page.Locator(".quiz").GetByText(answer).ClickAsync();
            await AssertAccessibleAsync();
            await Page.GetByRole(AriaRole.Link, new() { Name = "Next" }).ClickAsync();
        }
        await SeeAsync("a shortest counter-example has 10 steps");
        Assert.Equal([0, 1, 2], ranks.Distinct().Order()); // The length of an answer gives no hint.
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task A_task_is_not_called_lost_while_it_can_be_solved()
    {
        const string BlueFirst = "/learn/#forgotten?moves=deliver:Accept-1.p2-a1,deliver:Accept-1.p2-a3";
        await Page.GotoAsync(BlueFirst);
        await SeeAsync("blue is chosen");
        await Expect(Page.Locator("main")).Not.ToContainTextAsync("Dead end");
        await Page.GotoAsync(BlueFirst + ",crash:a2,restart:a2,deliver:Accept-1.p1-a2");
        await SeeAsync("Solved");
        await Page.GotoAsync("/learn/#members?moves=n2-campaigns,n2-n1-Accept-2.2.1-in-slot-2-no-op-old-members");
        await Button("Do at n3: Accept 1.1.1 in slot 2 = new members").ClickAsync();
        await Page.GetByText("See the same moves without the bug").ClickAsync();
        await SeeAsync("Only the first 2 moves are possible");
    }

    [Fact]
    public async Task A_phone_shows_the_terms_and_the_current_page_in_the_navigation()
    {
        await Page.SetViewportSizeAsync(360, 800);
        await Page.GotoAsync("/learn/#play");
        await Expect(Page.Locator("nav [aria-current]")).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(Page.GetByText("is a ballot: round 1")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task On_a_phone_the_goal_and_the_verdict_stay_in_view_and_a_move_keeps_the_focus()
    {
        var goal = Page.GetByRole(AriaRole.Region, new() { Name = "Goal" });
        await Page.SetViewportSizeAsync(375, 667);
        await Page.GotoAsync("/learn/#intro?step=17");
        await Button("Step").PressAsync("Enter");
        await Link("Next: your first task").PressAsync("Enter");
        await SeeAsync("Two rivals", "h1");
        await Expect(Page.Locator("h1")).ToBeInViewportAsync(new() { Ratio = 1 });

        await MoveAsync("Begin p2");
        await Page.Keyboard.PressAsync("ArrowDown");
        await Page.Keyboard.PressAsync("Enter");
        await Expect(goal).ToContainTextAsync("Dead end");
        await Expect(goal).ToBeInViewportAsync(new() { Ratio = 1 });
        var next = Button("Deliver Accepted 1.p1 red from a1 to l");
        await Expect(next).ToBeFocusedAsync();
        await Expect(next).ToBeInViewportAsync();
        await AssertAccessibleAsync();

        await Page.SetViewportSizeAsync(375, 667);
        await Page.GotoAsync("/learn/#members");
        await MoveAsync("Do at n2: Accept 1.1.1 in slot 2 = new members");
        await Expect(goal).ToContainTextAsync("Chosen in slot 2: new members");
        await Expect(goal).ToContainTextAsync("Dead end");
        await Expect(Page.Locator(".diagram button:focus")).ToBeInViewportAsync();
        await SeeAsync("Multi-Paxos", ".intro");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Every_scenario_of_the_command_line_plays_to_its_end()
    {
        var list = (await LearnAsync("--list")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(list.Length > 20);
        foreach (var entry in list.Select(line => line.Split(' ', 2)))
        {
            await Page.GotoAsync($"/learn/#scenario?name={entry[0]}&step=999");
            await SeeAsync(entry[0] == "random" ? "A random run" : entry[1].Trim(), "h1");
            await Expect(Page.Locator(".closing")).ToBeVisibleAsync();
        }
        await Button("Play or pause").ClickAsync();
        await SeeAsync("begins a ballot", ".diagram");
    }

    [Fact]
    public async Task A_shared_link_shows_the_same_run_and_can_step_back()
    {
        await Page.GotoAsync("/learn/#play");
        foreach (var move in new[]
        {
            "Begin p1", "Delay Prepare 1.p1 from p1 to a1", "Duplicate Prepare 1.p1 from p1 to a2",
            "Drop Prepare 1.p1 from p1 to a3", "Deliver next", "Crash a2", "Restart a2",
        })
        {
            await MoveAsync(move);
        }
        await SeeAsync("restarts: promised 1.p1");
        var seen = await Page.Locator("#page").TextContentAsync();
        await Button("Copy link").ClickAsync();
        await SeeAsync("Link copied", "#share");
        var link = await Page.EvaluateAsync<string>("navigator.clipboard.readText()");
        await Page.GotoAsync(link.Replace(Dev.UrlOf(1), Dev.UrlOf(2), StringComparison.Ordinal));
        await Expect(Page.Locator("#page")).ToHaveTextAsync(seen!);
        await Page.Keyboard.PressAsync("ArrowLeft");
        await SeeAsync("a2", ".process.down");
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task The_exported_files_work_below_any_path_without_a_node()
    {
        const string Home = "http://localhost:8/course/paxos/";
        var directory = Directory.CreateTempSubdirectory("synod-site-").FullName;
        await LearnAsync("--export", directory);
        await Page.Context.RouteAsync(Home + "**", route => route.FulfillAsync(new()
        {
            Path = Path.Combine(directory, route.Request.Url[Home.Length..]),
        }));
        await Page.GotoAsync(Home + "index.html");
        await SeeAsync("a1 promises to refuse", ".diagram"); // The first screen plays by itself.
        await Page.GotoAsync(Home + "index.html#scenario?name=waltz");
        await SeeAsync("There is no such scenario");
        Directory.Delete(directory, recursive: true);
    }

    private async Task MoveAsync(string button)
    {
        var before = await Page.Locator(".diagram").TextContentAsync();
        await Button(button).PressAsync("Enter");
        await Expect(Page.Locator(".diagram")).Not.ToHaveTextAsync(before!);
    }

    private static async Task<string> LearnAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(await SynodExecutable.PathAsync(), ["learn", .. arguments])
        {
            RedirectStandardOutput = true,
        };
        using var learn = Process.Start(start)!;
        return await learn.StandardOutput.ReadToEndAsync();
    }
}

using System.Text.Json.Nodes;

namespace Synod.Api.Console.Tests;

public sealed class ShownDataTests(Site site) : BrowserTest(site)
{
    [Fact]
    public async Task A_bucket_shows_its_objects_in_pages()
    {
        await PutToS3Async("photos", "");
        await Task.WhenAll(Enumerable.Range(10, 27).Select(i => PutToS3Async($"photos/ä/{i}", "12345")));
        await Page.GotoAsync("/#buckets");
        await Button("photos").ClickAsync();
        await Button("Next").ClickAsync();
        await Expect(Page.Locator("td:first-child")).ToHaveTextAsync(["ä/35", "ä/36"]);
        await Expect(Button("Next")).ToBeDisabledAsync();
        await SeeAsync("5 B");
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task The_tree_shows_children_in_pages_and_hides_protected_data()
    {
        await Programs.PythonAsync($"""
            from kazoo.client import KazooClient
            from kazoo.security import make_digest_acl
            client = KazooClient("127.0.0.1:{Dev.ZooKeeperPort}", timeout=40)
            client.start(120)
            for number in range(10, 36):
                client.create("/app/" + str(number), b"<b>open</b>", makepath=True)
            client.create("/app/secret", b"hidden", acl=[make_digest_acl("ann", "hers", all=True)])
            """);
        await Page.GotoAsync("/#tree");
        await Button("27 nodes below /app").ClickAsync();
        await SeeAsync("/app/10");
        await Button("Next").ClickAsync();
        await Expect(Page.Locator("td:nth-child(3)")).ToHaveTextAsync(["<b>open</b>", "protected by its ACL"]);
        await AssertAccessibleAsync();
        await Button("Up").ClickAsync();
        await SeeAsync("/zookeeper");
    }

    [Fact]
    public async Task A_schedule_shows_its_last_and_next_runs()
    {
        await PutAsync("synod/schedules/closing", """
            {"expression":"0 3 * * *","timeZone":"UTC","next":"2027-01-05T03:00:00+00:00",
            "running":{"time":"2027-01-04T03:00:00+00:00","attempt":1,"token":1,"instance":"web-1"},
            "history":[{"time":"2027-01-03T03:00:00+00:00","outcome":"Missed","count":3}]}
            """);
        await PutAsync("synod/schedules/other", "no record");
        await PutAsync("synod/schedules/damaged", """{"expression":"@daily","next":"soon","history":[null,{}]}""");
        await Page.GotoAsync("/#schedules");
        await SeeAsync("Next run: 2027-01-05 03:00:00 UTC");
        await SeeAsync("2027-01-03 03:00:00 UTC, and 2 before");
        await SeeAsync("No running instance has this job");
        await Expect(Page.Locator("td:nth-child(2)")).ToHaveTextAsync(["lock lost", "missed"]);
        await AssertAccessibleAsync();
    }

    [Fact]
    public async Task A_job_with_an_instance_can_run_now()
    {
        await CallAsync("lease/grant", new { ID = 12, TTL = 3600 });
        await PutAsync("jobs/report/runner/c", "web-1", 12);
        await PutAsync("jobs/report", """
            {"expression":"@daily","timeZone":"UTC","next":"2027-01-05T00:00:00+00:00","history":[{"outcome":"Failed",
            "time":"2027-01-03T09:30:00+00:00","claim":{"attempt":3,"token":1,"instance":"web-1","request":41}}]}
            """);
        await Page.GotoAsync("/#schedules?prefix=jobs/");
        await SeeAsync("2027-01-03 09:30:00 UTC, request 41");
        await Page.GetByText("Run now").ClickAsync();
        await SeeAsync("waits for its run");
        await Expect(Page.GetByText("Run now")).ToHaveCountAsync(0);
        await CallAsync("lease/revoke", new { ID = 12 });
    }

    [Fact]
    public async Task The_holder_of_a_lock_is_shown_if_its_lease_is_negative()
    {
        await CallAsync("lease/grant", new { ID = -2, TTL = 3600 });
        await PutAsync("signed/fffffffffffffffe", "", -2);
        await Page.GotoAsync("/#locks");
        await SeeAsync("signed 1 in the queue");
        await CallAsync("lease/revoke", new { ID = -2 });
    }

    [Fact]
    public async Task A_client_that_waits_for_another_key_of_the_prefix_is_not_shown_as_the_holder()
    {
        await CallAsync("lease/grant", new { ID = 7, TTL = 3600 });
        await PutAsync("job/settings", "text");
        await PutAsync("job/7", "", 7);
        await Page.GotoAsync("/#locks");
        await Expect(Page.Locator("[aria-label=job] td:first-child")).ToHaveTextAsync("1");
        await SeeAsync("The older key job/settings");
        await CallAsync("lease/revoke", new { ID = 7 });
    }

    [Theory]
    [InlineData(true, true, "The registers have stopped")]
    [InlineData(false, false, "A group is waiting")]
    public async Task A_node_is_healthy_only_if_all_parts_serve(bool haveStopped, bool isServing, string health)
    {
        await Page.GotoAsync("/");
        await SeeAsync("Healthy", "#health");
        var report = JsonNode.Parse(await Http.GetStringAsync(new Uri($"{Dev.UrlOf(1)}/console/status")))!;
        Assert.False((bool)report["haveRegistersStopped"]!);
        report["haveRegistersStopped"] = haveStopped;
        report["groups"]![1]!["isServing"] = isServing;
        await Page.RouteAsync(
            "**/events", route => route.FulfillAsync(new() { Body = $"data: {report.ToJsonString()}\n\n" }));
        await Page.ReloadAsync();
        await SeeAsync(health, "#health");
    }

    [Fact]
    public async Task The_overview_shows_the_shares_of_S3_content_if_the_cluster_has_them()
    {
        await Page.GotoAsync("/");
        await SeeAsync("Healthy", "#health");
        await Expect(Page.Locator("main")).Not.ToContainTextAsync("S3 content");
        var report = JsonNode.Parse(await Http.GetStringAsync(new Uri($"{Dev.UrlOf(1)}/console/status")))!;
        report["content"] = JsonNode.Parse("""
            {"copies": "3", "failuresTolerated": 1, "problem": "the members disagree", "shares": [
              {"member": "n1", "zone": "a", "share": 0.75, "state": "copying", "usedBytes": 100, "freeBytes": 900,
               "toFetch": 8, "fetched": 2, "text": "copying, 2 of 8 chunks"},
              {"member": "n2", "zone": "", "share": 0.5, "state": "silent", "usedBytes": null, "freeBytes": null,
               "toFetch": 0, "fetched": 0, "text": "silent for 9 s"}]}
            """);
        await Page.RouteAsync(
            "**/events", route => route.FulfillAsync(new() { Body = $"data: {report.ToJsonString()}\n\n" }));
        await Page.RouteAsync("**/console/status", route => route.FulfillAsync(new() { Body = report.ToJsonString() }));
        await Page.ReloadAsync();
        await SeeAsync("It lies on up to three members, and can lose 1 disk now.");
        await SeeAsync("the members disagree.");
        await Expect(Page.Locator("[aria-label=Shares] td")).ToHaveTextAsync(
        [
            "n1", "a", "75 %", "100 B", "900 B", "copying, 2 of 8 chunks",
            "n2", "–", "50 %", "–", "–", "silent for 9 s",
        ]);
        await Expect(Page.GetByLabel("Copied to n1")).ToHaveAttributeAsync("max", "8");
        await AssertAccessibleAsync();
    }
}

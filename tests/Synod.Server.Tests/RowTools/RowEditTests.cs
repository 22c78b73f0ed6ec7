using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Synod.Server.Tests.RowTools;

public sealed class RowEditTests : RowsTest
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_edit_is_conditional_obeys_indexes_reaches_watchers_and_is_audited()
    {
        var node = await StartAsync<Billing>();
        await RequireLoginsAsync();
        await using var watch = node.StateMachine<Billing>("billing").WatchAsync(s => s.Bills).GetAsyncEnumerator();
        await watch.MoveNextAsync();

        await RowsAsync("put", Bills, "a &ü", BillOf("A"));
        var (_, etag) = await GetAsync("a &ü");
        await RefusedAsync("pass its etag", "put", Bills, "a &ü", BillOf("A", 1));
        await RefusedAsync("the same Code", "put", Bills, "b", BillOf("A"));
        await RowsAsync("put", Bills, "a &ü", BillOf("A", long.MaxValue), "--etag", etag);
        await RefusedAsync("this value already", "put", Bills, "a &ü", BillOf("A", long.MaxValue), "--etag", etag);
        await RefusedAsync("has changed", "delete", Bills, "a &ü", "--etag", etag);
        await RowsAsync("delete", Bills, "a &ü", "--etag", (await GetAsync("a &ü")).Etag);
        await RefusedAsync("not exist any more", "put", Bills, "a &ü", BillOf("A"), "--etag", etag);

        List<long?> totals = [];
        while (totals.Count < 3 && await watch.MoveNextAsync())
        {
            totals.AddRange(watch.Current.Select(static change => change.New?.Total));
        }
        Assert.Equal([100, long.MaxValue, null], totals);
        await node.DisposeAsync();
        Assert.Equal(3, Log.CountOf("object=state:billing,table:bills,key:a%20&ü result=done"));
        Assert.Equal(2, Log.CountOf("user=root address=127.0.0.1 api=rows action=delete"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_value_that_would_be_stored_differently_is_refused()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        (string Right, string Wrong, string Reason)[] mistakes =
        [
            ("Due", "Deu", "$.Due is missing"), ("\"Due\"", "\"Tip\":1,\"Due\"", "'Tip'"),
            ("Count", "count", "Count is missing"), (",\"Due\":null", "", "$.Due is missing"),
            (",\"Count\":2", "", "$.Items[0].Count is missing"), ("\"A\"", "null", "Code cannot be null"),
            ("100", "1.5", "$.Total"), ("\"Stage\":0", "\"Stage\":7", "Stage cannot be 7"),
            ("null", "\"2030-01-01T00:00:00\"", "Write a time such as"),
            ("\"Stage\":0", "\"Stage\":\"Piad\"", "$.Stage cannot be \"Piad\". Write one of these: 0 for Open, 1 for"),
            ("\"Count\":2", "\"Count\":\"2\"", "$.Items[0].Count cannot be \"2\". Write a whole number"),
            ("null", "\"tomorrow\"", "Write a time such as"),
        ];
        foreach (var (right, wrong, reason) in mistakes)
        {
            await RefusedAsync(reason, "put", Bills, "a", BillOf("A").Replace(right, wrong, StringComparison.Ordinal));
        }
        await RefusedAsync("1 for Paid", "import", FileOf(
            LineOf("a", """{"Code":"C","Total":1,"Stage":"Piad","Items":[],"Due":null},"format":0""")));
        await RunAsync(2, "rows", "put", Bills, "a", """{"Code":"A","Code":"B"}""");
        await RunAsync(2, "rows", "put", Bills, "a", """{"Code":"\ud800"}""");
        await RefusedAsync("has no table", "put", "billing/$indexes", "a", "1");
        Assert.Empty(await RowsAsync("export", "-"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Rows_are_found_by_the_types_of_their_indexes()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(
            LineOf("a", BillOf("12")), LineOf("b", BillOf("null")),
            LineOf("c", """{"Code":"C","Total":1,"Stage":"Paid","Items":[],"Due":"2030-01-01 00:00:00Z"}""")));

        Assert.Equal("a", await KeysAsync("Code=12"));
        Assert.Equal("b", await KeysAsync("Code=null"));
        Assert.Equal("ab", await KeysAsync("Stage=Open", "Due:=null"));
        Assert.Equal("c", await KeysAsync("Stage=1", "Due=2030-01-01T01:00:00+01:00"));
        Assert.Equal("b", await KeysAsync("--prefix", "b"));
        Assert.Equal("ab", await KeysAsync("--limit", "2"));
        await RefusedAsync("Its indexes are: Code; Stage, Due", "find", Bills, "Total=1");
        await RefusedAsync("needs an offset", "find", Bills, "Stage=Paid", "Due=2030-01-01");

        async Task<string> KeysAsync(params string[] words) =>
            string.Concat(Parse(await RowsAsync(["find", Bills, .. words])).Select(static row => row["key"]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_typed_id_is_written_as_its_value()
    {
        const string Payers = "billing/payers", Child = """{"Parent":{"Value":7}}""";
        var billing = (await StartAsync<Billing>()).StateMachine<Billing>("billing");
        await RequireLoginsAsync();
        await RowsAsync("put", Payers, "42", Child);
        await RefusedAsync("is no id", "put", Payers, "ann", Child);

        Assert.Equal(7, await billing.ReadAsync(static state => state.Payers[new(42)].Parent.Value));
        Assert.Equal(await RowsAsync("get", Payers, "42"), await RowsAsync("find", Payers, "Parent=7"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_edit_needs_the_setting_and_a_user_with_the_permission()
    {
        string[] put = ["put", Bills, "a", BillOf("A")];
        await StartAsync<Billing>(static options => options.AllowRowEdits = false);
        await RequireLoginsAsync();
        await RefusedAsync("AllowRowEdits", put);
        var node = await StartAsync<Billing>();
        await RefusedAsync("has no authentication", put);
        await AddUserAsync("reader", "READ", "rows/billing/bills");
        await AddUserAsync("editor", "READWRITE", "rows/billing/bills");
        await RequireLoginsAsync();

        User = null;
        await RefusedAsync("needs a login", "tables");
        User = "editor";
        await RowsAsync(put);
        User = "reader";
        await RefusedAsync("readwrite", "delete", Bills, "a", "--etag", (await GetAsync("a")).Etag);
        await RefusedAsync("rows/billing/accounts", "find", "billing/accounts");
        await RefusedAsync("permission read", "export", "-");
        Assert.Single(Parse(await RowsAsync("tables", "--json")));
        Assert.Contains("role root", await RunAsync(1, "backup", PathOf("backup")), StringComparison.Ordinal);
        await node.DisposeAsync();
        Assert.Equal(1, Log.CountOf("action=delete object=state:billing,table:bills result=denied"));
    }

    [Fact]
    public async Task A_page_of_another_site_gets_nothing_from_the_client_address()
    {
        await StartAsync<Billing>();
        foreach (var path in new[] { "/rows/export", "/backup" })
        {
            Assert.Equal(403, await StatusAsync(path, ("Sec-Fetch-Site", "cross-site")));
            Assert.Equal(421, await StatusAsync(path, ("Host", "shop.example")));
        }
        Assert.Equal(200, await StatusAsync("/rows/export", ("Host", "shop.example"), ("Sec-Synod-Command", "1")));
        using var form = new StringContent("{}");
        using var answer = await Http.PostAsync($"{Endpoint}/rows/edit", form);
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, answer.StatusCode);

        async Task<int> StatusAsync(string path, params (string Name, string Value)[] headers)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Endpoint + path);
            Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
            using var response = await Http.SendAsync(request);
            return (int)response.StatusCode;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Edits_through_two_versions_lose_nothing()
    {
        const string Next = """
            {"Code":"A","Total":1.5,"Stage":0,"Due":null,"Note":"urgent",
            "Items":[{"Text":"tea","Count":2,"Tax":7},{"Text":"gin","Count":1,"Tax":19}]}
            """;
        int[] ports = [TestPorts.Take(), TestPorts.Take()];
        var starting = StartAsync<Billing>(options => Join(options, "old"));
        var old = Endpoint;
        var replaced = await StartAsync<Billing>(options => Join(options, "next"));
        await (await starting).StateMachine<Billing>("billing").ReadAsync(static state => state.Bills.Count);
        await RequireLoginsAsync();
        await replaced.DisposeAsync();
        await StartAsync<NextBilling>(options => Join(options, "next"));
        var next = Endpoint;
        await RowsAsync("put", Bills, "a", Next);
        await RefusedAsync("downgrade", "put", Bills, "b", Next.Replace("1.5", "1.555", StringComparison.Ordinal));
        var inEuros = await GetAsync("a");

        Endpoint = old;
        var (value, etag) = await GetAsync("a");
        await RefusedAsync("another version", "put", Bills, "a", BillOf("A", 2), "--etag", inEuros.Etag);
        var withoutTax = value.Replace(",\"Tax\":19", "", StringComparison.Ordinal);
        await RefusedAsync("Tax is missing", "put", Bills, "a", withoutTax, "--etag", etag);
        var withoutNote = value.Replace(",\"Note\":\"urgent\"", "", StringComparison.Ordinal);
        Assert.NotEqual(value, withoutNote);
        await RowsAsync("put", Bills, "a", withoutNote.Replace("150", "250", StringComparison.Ordinal), "--etag", etag);

        Endpoint = next;
        Assert.Equal(inEuros.Value.Replace("1.5", "2.5", StringComparison.Ordinal), (await GetAsync("a")).Value);

        void Join(SynodNodeOptions options, string name)
        {
            options.Name = name;
            options.DataDirectory = PathOf(name);
            options.Members["old"] = $"http://127.0.0.1:{ports[0]}";
            options.Members["next"] = $"http://127.0.0.1:{ports[1]}";
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(StatusCodes.Status504GatewayTimeout)]
    public async Task A_broken_answer_gives_an_unknown_outcome_or_no_file(int? statusOfProxy)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        var edits = 0;
        server.Run(async http =>
        {
            http.Response.ContentType = "application/json";
            if (http.Request.Path == "/rows/edit")
            {
                Interlocked.Increment(ref edits);
                if (statusOfProxy is { } status)
                {
                    http.Response.StatusCode = status;
                    await http.Response.WriteAsync("""{"message":"The request has timed out."}""");
                    return;
                }
                http.Abort();
                return;
            }
            http.Response.ContentLength = http.Request.Path == "/rows/export" ? 1000 : null;
            await http.Response.WriteAsync("[]\n");
        });
        await server.StartAsync();
        Endpoint = $"{server.Urls.Single()},{server.Urls.Single()}";

        Assert.Contains("unknown", await RunAsync(3, "rows", "put", Bills, "a", "1"), StringComparison.Ordinal);
        Assert.Equal(1, edits);
        await RunAsync(1, "rows", "export", PathOf("rows"));
        Assert.Empty(Directory.GetFiles(PathOf("")));
    }
}

using System.Net;
using System.Text;
using System.Text.Json;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>The JSON gateway.</summary>
public sealed class GatewayTests : IAsyncLifetime
{
    private static readonly HttpClient s_http = new();
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [Trait("Category", "System")]
    [InlineData("--http1.1", "1.1")]
    [InlineData("--http2-prior-knowledge", "2")]
    public async Task Curl_puts_and_ranges_over_either_version(string flag, string version)
    {
        var put = await CurlAsync(flag, "/v3/kv/put", """{"key":"Zm9v","value":"YmFy"}""");
        Assert.StartsWith("""{"header":{"cluster_id":""", put.Lines[0], StringComparison.Ordinal);
        Assert.Equal($"{version} 200", put.Lines[^1]);
        var range = await CurlAsync(flag, "/v3/kv/range", """{"key":"Zm9v"}""");
        Assert.EndsWith(
            ""","kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],"count":"1"}""",
            range.Lines[0], StringComparison.Ordinal);
        Assert.Equal($"{version} 200", range.Lines[^1]);
    }

    [Fact]
    public async Task Responses_have_64_bit_numbers_as_strings_and_requests_as_numbers_or_strings()
    {
        await PostAsync("/v3/kv/put", """{"key":"YQ==","value":"MQ=="}""");
        foreach (var limit in new[] { "1", "\"1\"" })
        {
            using var answer = await PostAsync(
                "/v3/kv/range", $$"""{"key":"AA==","range_end":"AA==","limit":{{limit}}}""");
            Assert.Equal("1", answer.RootElement.GetProperty("count").GetString());
            Assert.Equal("2", answer.RootElement.GetProperty("header").GetProperty("revision").GetString());
        }
    }

    [Theory]
    [InlineData("""{"key":"AA==","range_end":"AA==","sort_order":"DESCEND","sort_target":"KEY"}""")]
    [InlineData("""{"key":"AA==","rangeEnd":"AA==","sortOrder":2,"sortTarget":0}""")]
    public async Task Requests_have_fields_in_either_spelling_and_enums_by_name_or_number(string request)
    {
        await PostAsync("/v3/kv/put", """{"key":"YQ==","value":"MQ=="}""");
        await PostAsync("/v3/kv/put", """{"key":"Yg==","value":"Mg=="}""");
        using var answer = await PostAsync("/v3/kv/range", request);
        var keys = answer.RootElement.GetProperty("kvs").EnumerateArray().Select(
            kv => kv.GetProperty("key").GetString()!);
        Assert.Equal(["Yg==", "YQ=="], keys);
    }

    [Fact]
    public async Task Zero_fields_are_omitted_and_unknown_fields_are_ignored()
    {
        using var answer = await PostAsync("/v3/kv/range", """{"key":"YQ==","nonsense":[1,{"a":2}]}""");
        Assert.Equal(["header"], answer.RootElement.EnumerateObject().Select(property => property.Name));
    }

    [Scenario("R5")]
    [Fact]
    public async Task A_transaction_compares_and_puts()
    {
        const string Txn = """
            {"compare":[{"key":"eA==","target":"VERSION","result":"EQUAL","version":"0"}],
             "success":[{"request_put":{"key":"eA==","value":"MQ=="}},{"request_range":{"key":"eA=="}}],
             "failure":[{"request_range":{"key":"eA=="}}]}
            """;
        using var first = await PostAsync("/v3/kv/txn", Txn);
        Assert.True(first.RootElement.GetProperty("succeeded").GetBoolean());
        var range = first.RootElement.GetProperty("responses")[1].GetProperty("response_range");
        Assert.Equal("MQ==", range.GetProperty("kvs")[0].GetProperty("value").GetString());
        using var second = await PostAsync("/v3/kv/txn", Txn);
        Assert.False(second.RootElement.TryGetProperty("succeeded", out _));
        Assert.Single(second.RootElement.GetProperty("responses").EnumerateArray());
    }

    [Fact]
    public async Task A_deeply_nested_transaction_gets_its_answer()
    {
        const int Depth = 120;
        var txn = string.Concat(Enumerable.Repeat("""{"success":[{"request_txn":""", Depth))
            + """{"success":[{"request_put":{"key":"ZGVlcA=="}}]}""" + string.Concat(Enumerable.Repeat("}]}", Depth));
        using var response = await s_http.PostAsync(_api.Address + "/v3/kv/txn", Body(txn));
        Assert.Contains("response_put", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v3/kv/put", "{}", 400, 3, "etcdserver: key is not provided")]
    [InlineData("/v3/kv/range", """{"key":"YQ==","revision":"100"}""", 400, 11, "etcdserver: mvcc: required revision is a future revision")]
    [InlineData("/v3/kv/put", """{"key":"YQ==","lease":"7"}""", 404, 5, "etcdserver: requested lease not found")]
    [InlineData("/v3/cluster/member/promote", "{}", 404, 5, "etcdserver: member not found")]
    [InlineData("/v3/cluster/member/add", """{"peerURLs":["x"]}""", 400, 3, "etcdserver: given member URLs are invalid")]
    [InlineData(
        "/v3/auth/authenticate", """{"name":"root","password":"x"}""", 412, 9,
        "etcdserver: authentication is not enabled")]
    public async Task Errors_have_a_gRPC_code_in_the_body_and_an_HTTP_status(
        string path, string request, int http, int code, string message)
    {
        using var response = await s_http.PostAsync(_api.Address + path, Body(request));
        Assert.Equal((HttpStatusCode)http, response.StatusCode);
        Assert.Equal(
            $$"""{"error":"{{message}}","message":"{{message}}","code":{{code}}}""",
            await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("\"YQ\"", "YQ==")]
    [InlineData("\"YWI\"", "YWI=")]
    [InlineData("\"-_8=\"", "+/8=")]
    [InlineData("\"-_8\"", "+/8=")]
    [InlineData("\"+\\/8\"", "+/8=")]
    [InlineData("\"YWFh\\nYQ==\\n\"", "YWFhYQ==")]
    [InlineData("[97, 98]", "YWI=")]
    public async Task Bytes_and_unused_choices_are_accepted_as_in_etcd(string bytes, string standard)
    {
        using var answer = await PostAsync("/v3/kv/txn", $$$"""
            {"compare":[{"key":{{{bytes}}},"target":"CREATE","version":null,"create_revision":0,"value" : null}],
             "success":[{"request_range":null,"request_put":{"key":{{{bytes}}},"value":{{{bytes}}} }},
                        {"request_range":{"key":"{{{standard}}}"},"request_put":null}]}
            """);
        var read = answer.RootElement.GetProperty("responses")[1].GetProperty("response_range").GetProperty("kvs")[0];
        Assert.Equal(standard, read.GetProperty("value").GetString());
    }

    [Theory]
    [InlineData("{")]
    [InlineData("""{"key":""")]
    [InlineData("nonsense")]
    [InlineData("""{"key":17}""")]
    [InlineData("""{"key":"Y"}""")]
    [InlineData("""{"key":"YQ="}""")]
    [InlineData("""{"key":"Y\",\"key\":\"YQ"}""")]
    [InlineData("""{"key":"\ud800"}""")]
    [InlineData("""{"key":[256]}""")]
    [InlineData("""{"key":[[97]]}""")]
    [InlineData("""{"key":"YQ==","limit":"many"}""")]
    [InlineData("[]")]
    [InlineData("""{"k\ud800ey":"YQ=="}""")]
    [InlineData("""{"key":"YQ==","\udc00":1}""")]
    public async Task Invalid_messages_are_refused(string request)
    {
        using var response = await s_http.PostAsync(_api.Address + "/v3/kv/range", Body(request));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        using var body = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(3, body.RootElement.GetProperty("code").GetInt32());
    }

    [Fact]
    public async Task Only_POST_is_served_and_no_body_is_an_empty_request()
    {
        Assert.Equal(
            HttpStatusCode.MethodNotAllowed, (await s_http.GetAsync(_api.Address + "/v3/kv/range")).StatusCode);
        Assert.Equal(
            HttpStatusCode.NotFound, (await s_http.PostAsync(_api.Address + "/v3/kv/nothing", Body("{}"))).StatusCode);
        using var list = await PostAsync("/v3/cluster/member/list", "");
        Assert.Equal(_api.Address, list.RootElement.GetProperty("members")[0].GetProperty("clientURLs")[0].GetString());
    }

    [Theory]
    [InlineData("{}", "n1")]
    [InlineData("""{"withLeaving":true}""", "n1 n2")]
    public async Task The_list_has_the_leaving_members_only_on_request(string request, string names)
    {
        using var list = await PostAsync("/v3/cluster/member/list", request);
        var members = list.RootElement.GetProperty("members").EnumerateArray();
        Assert.Equal(names, string.Join(' ', members.Select(static member => member.GetProperty("name").GetString())));
    }

    [Fact]
    public async Task A_large_value_can_be_written_and_read()
    {
        var value = Convert.ToBase64String(new byte[1_000_000]);
        await PostAsync("/v3/kv/put", $$"""{"key":"YQ==","value":"{{value}}"}""");
        using var answer = await PostAsync("/v3/kv/range", """{"key":"YQ=="}""");
        Assert.Equal(value, answer.RootElement.GetProperty("kvs")[0].GetProperty("value").GetString());
        using var tooLarge = await s_http.PostAsync(
            _api.Address + "/v3/kv/put",
            Body($$"""{"key":"YQ==","value":"{{Convert.ToBase64String(new byte[1_600_000])}}"}"""));
        Assert.Contains(
            "etcdserver: request is too large", await tooLarge.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_sends_one_line_of_JSON_for_each_response()
    {
        await PostAsync("/v3/kv/put", """{"key":"dw==","value":"MQ=="}""");
        using var request = new HttpRequestMessage(HttpMethod.Post, _api.Address + "/v3/watch")
        {
            Content = Body("""{"create_request":{"key":"dw==","start_revision":"2"}}"""),
        };
        using var response = await s_http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.Contains("\"created\":true", await LineAsync(reader), StringComparison.Ordinal);
        Assert.Contains("""
            "events":[{"kv":{"key":"dw==","create_revision":"2","mod_revision":"2","version":"1","value":"MQ=="}}]}}
            """, await LineAsync(reader), StringComparison.Ordinal);
        using (var delete = await PostAsync("/v3/kv/deleterange", """{"key":"dw=="}"""))
        {
            Assert.Equal("1", delete.RootElement.GetProperty("deleted").GetString());
        }
        Assert.Contains(
            """{"type":"DELETE","kv":{"key":"dw==","mod_revision":"3"}}""", await LineAsync(reader),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_gateway_serves_leases_and_locks()
    {
        using (var grant = await PostAsync("/v3/lease/grant", """{"TTL":"60","ID":"77"}"""))
        {
            Assert.Equal("77", grant.RootElement.GetProperty("ID").GetString());
        }
        using (var alive = await PostAsync("/v3/lease/keepalive", """{"ID":"77"}"""))
        {
            Assert.Equal("60", alive.RootElement.GetProperty("result").GetProperty("TTL").GetString());
        }
        using (var held = await PostAsync("/v3/lock/lock", """{"name":"bA==","lease":"77"}"""))
        {
            Assert.Equal("bC80ZA==", held.RootElement.GetProperty("key").GetString());
        }
        using var list = await PostAsync("/v3/kv/lease/leases", "{}");
        Assert.Single(list.RootElement.GetProperty("leases").EnumerateArray());
    }

    [Fact]
    public async Task An_invalid_request_on_a_watch_stream_ends_it_with_an_error_line()
    {
        using var response = await s_http.PostAsync(
            _api.Address + "/v3/watch", Body("""{"create_request":{"key":"dw=="}}{"create_request":[]}"""));
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        using var last = JsonDocument.Parse(lines[^1]);
        Assert.Equal(3, last.RootElement.GetProperty("error").GetProperty("grpc_code").GetInt32());
    }

    [Scenario("R5")]
    [Fact]
    [Trait("Category", "System")]
    public async Task Python_etcd3gw_puts_gets_watches_and_compares()
    {
        const string Script = """
            import sys, etcd3gw
            client = etcd3gw.Etcd3Client(host='127.0.0.1', port=int(sys.argv[1]))
            assert client.put('/gw/a', '1') is True
            assert client.get('/gw/a') == [b'1'], client.get('/gw/a')
            assert client.create('/gw/a', '2') is False
            assert client.create('/gw/b', '2') is True
            assert client.replace('/gw/b', '2', '3') is True
            assert client.replace('/gw/b', '2', '4') is False
            assert [value for value, _ in client.get_prefix('/gw/')] == [b'1', b'3']
            assert client.get('/gw/b', metadata=True)[0][1]['mod_revision']
            assert client.members()[0]['clientURLs']
            assert client.status()['version']
            events, cancel = client.watch_prefix('/gw/')
            import threading
            threading.Timer(0.5, lambda: client.put('/gw/c', '5')).start()
            event = next(iter(events))
            assert event['kv']['key'] == b'/gw/c', event
            cancel()
            assert client.delete('/gw/a') is True
            assert client.delete_prefix('/gw/') is True
            print('done')
            """;
        var port = new Uri(_api.Address).Port.ToString(System.Globalization.CultureInfo.InvariantCulture);
        var result = await Tool.RunAsync("/usr/bin/python3", "python3-etcd3gw", ["-c", Script, port]);
        Assert.True(result.Output.Trim() == "done", result.Output + result.Errors);
    }

    private static StringContent Body(string json) => new(json, Encoding.UTF8, "application/json");

    private static async Task<string> LineAsync(StreamReader reader)
    {
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        return await reader.ReadLineAsync(deadline.Token) ?? "";
    }

    private Task<ToolResult> CurlAsync(string flag, string path, string body) => Tool.RunAsync(
        "curl", "curl",
        ["-s", flag, "-w", "\n%{http_version} %{http_code}", "-X", "POST", "-d", body, _api.Address + path]);

    private async Task<JsonDocument> PostAsync(string path, string request)
    {
        using var response = await s_http.PostAsync(_api.Address + path, Body(request));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK, text);
        return JsonDocument.Parse(text);
    }
}

using System.Net;
using System.Net.WebSockets;
using System.Text;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>Only web pages of allowed origins may use the gateway.</summary>
[Trait("Category", "Slow")]
public sealed class OriginTests
{
    private const string Put = """{"key":"ZXZpbA==","value":"MQ=="}""";

    [Theory]
    [InlineData("https://console.example", "https://console.example", true)]
    [InlineData("https://console.example", "https://console.example:444", false)]
    [InlineData("*", "https://evil.example", true)]
    [InlineData("*", "null", true)]
    public async Task A_page_gets_a_socket_only_if_its_origin_is_allowed(string allowed, string origin, bool isServed)
    {
        await using var api = await OpenAsync(allowed);
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", origin);
        socket.Options.CollectHttpResponseDetails = true;
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        var path = new Uri(api.Address.Replace("http:", "ws:", StringComparison.Ordinal) + "/v3/watch");
        var refused = await Record.ExceptionAsync(() => socket.ConnectAsync(path, deadline.Token));
        Assert.Equal(isServed, refused is null);
        Assert.Equal(isServed ? HttpStatusCode.SwitchingProtocols : HttpStatusCode.Forbidden, socket.HttpStatusCode);
    }

    [Fact]
    public async Task A_post_of_a_page_with_a_foreign_origin_writes_nothing()
    {
        await using var api = await OpenAsync();
        using var http = new HttpClient();
        // A browser sends this request without a preflight request.
        using var put = Post(api, "/v3/kv/put", Put, "https://evil.example");
        using var answer = await http.SendAsync(put);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        using var range = Post(api, "/v3/kv/range", """{"key":"ZXZpbA=="}""", api.Address);
        using var found = await http.SendAsync(range);
        Assert.Equal(HttpStatusCode.OK, found.StatusCode);
        Assert.DoesNotContain("kvs", await found.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_allowed_page_gets_CORS_headers()
    {
        await using var api = await OpenAsync("https://console.example");
        using var http = new HttpClient();
        using var preflight = new HttpRequestMessage(HttpMethod.Options, api.Address + "/v3/kv/put");
        preflight.Headers.Add("Origin", "https://console.example");
        preflight.Headers.Add("Access-Control-Request-Method", "POST");
        using var permission = await http.SendAsync(preflight);
        Assert.Equal(HttpStatusCode.NoContent, permission.StatusCode);
        Assert.Equal(["POST"], permission.Headers.GetValues("Access-Control-Allow-Methods"));
        using var put = Post(api, "/v3/kv/put", Put, "https://console.example");
        using var answer = await http.SendAsync(put);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(["https://console.example"], answer.Headers.GetValues("Access-Control-Allow-Origin"));
    }

    private static Task<RunningApi> OpenAsync(params string[] allowed) => RunningApi.OpenAsync(
        () => new EtcdApiOptions { OriginsAllowed = allowed });

    private static HttpRequestMessage Post(RunningApi api, string path, string json, string origin)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, api.Address + path)
        {
            Content = new StringContent(json, Encoding.UTF8, "text/plain"),
        };
        request.Headers.Add("Origin", origin);
        return request;
    }
}

using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Redis;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.KeyValue;
using Synod.Node.Settings;
using Synod.Server.Serving;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests;

/// <summary>What clients and operators learn from a whole node in this process.</summary>
public sealed class ServedClientTests : IAsyncLifetime
{
    private const string Secret = "a secret of more than thirty-two bytes";

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly NodeUrl _url = ServerUnderTest.FreeUrl();
    private readonly int _redisPort = ServerUnderTest.FreeUrl().Port;
    private readonly HttpClient _http = new();
    private readonly CollectedLog _log = new(static () => { });
    private NodeHost _node = null!;

    public async ValueTask InitializeAsync()
    {
        var key = Path.Combine(_directory, "jwt.key");
        await File.WriteAllTextAsync(key, Secret);
        var flags = new Dictionary<string, string>
        {
            ["data-dir"] = Path.Combine(_directory, "data"),
            ["listen-client-urls"] = _url.ToString(),
            ["listen-peer-urls"] = ServerUnderTest.FreeUrl().ToString(),
            ["auth-token"] = $"jwt,sign-method=HS256,priv-key={key}",
            ["bcrypt-cost"] = "4",
        };
        var options = ServeOptionsReader.Read(
            SettingSources.Gather(flags, new Dictionary<string, string>(), _ => ""), out _);
        _node = await NodeHost.StartAsync(
            options!.Node with
            {
                HttpApis = [static hosted => EtcdApi.For(hosted, [])],
                Registers = new() { Function = new Api.Redis.Changes.RedisChanges() },
                ConnectionApis = [hosted => RedisApi.For(hosted, [$"redis://127.0.0.1:{_redisPort}"], _log)],
            },
            _log);
        await UntilAsync(async () => _node.HasLeader && await AskRedisAsync("DBSIZE") == ":0\r\n");
    }

    public async ValueTask DisposeAsync()
    {
        await _node.StopAsync();
        Directory.Delete(_directory, recursive: true);
        _http.Dispose();
        _log.Dispose();
        _deadline.Dispose();
    }

    [Fact]
    public async Task An_exporter_finds_the_keys_and_the_limit_of_Redis()
    {
        await AskRedisAsync("SET a 1\r\nSET b 1 EX 1000\r\nSELECT 2\r\nSET c 1 EX 1000");

        var info = await AskRedisAsync("INFO ALL");

        Assert.Contains("db0:keys=2,expires=1,avg_ttl=0\r\ndb2:keys=1,expires=1,", info, StringComparison.Ordinal);
        var limit = Regex.Match(info, @"maxmemory:([1-9]\d+)").Groups[1].Value;
        Assert.EndsWith($"\n{limit}\r\n", await AskRedisAsync("CONFIG GET maxmemory"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscription_to_keyspace_notifications_is_logged()
    {
        await AskRedisAsync("PSUBSCRIBE __keyspace@0__:*");
        await UntilAsync(() => Task.FromResult(_log.CountOf("subscribes to keyspace notifications") == 1));
    }

    [Fact]
    public async Task A_refusal_at_a_limit_is_logged_and_counted()
    {
        await AskRedisAsync("SETRANGE k 2000000 x\r\nINCR\r\nEVAL \"return {err='a user can have one'}\" 0");
        await PostAsync("lease/grant", """{"TTL":9000000001}""");

        await UntilAsync(() => Task.FromResult(_log.CountOf("A request is refused at a limit") == 2));
        var metrics = await _http.GetStringAsync(new Uri($"{_url}/metrics"), _deadline.Token);
        Assert.Contains("synod_api_refusals_total{api=\"redis\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("synod_api_refusals_total{api=\"etcd\"} 1\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_login_does_not_end_the_token_of_another_issuer()
    {
        await PostAsync("auth/user/add", """{"name":"root","password":"secret"}""");
        await PostAsync("auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync("auth/enable", "{}");
        var revision = _node.Store.State.Store.Access.Revision;
        var signed = $"{Encode(new { alg = "HS256" })}.{Encode(new { username = "root", revision })}";
        var signature = HMACSHA256.HashData(Encoding.ASCII.GetBytes(Secret), Encoding.ASCII.GetBytes(signed));

        Assert.Equal(
            HttpStatusCode.OK, await PostAsync("auth/authenticate", """{"name":"root","password":"secret"}"""));

        _http.DefaultRequestHeaders.TryAddWithoutValidation(
            "Authorization", $"{signed}.{Base64Url.EncodeToString(signature)}");
        Assert.Equal(HttpStatusCode.OK, await PostAsync("kv/put", """{"key":"aw=="}"""));
        Assert.False(_node.Store.State.Store.Access.TokenKey.IsEmpty, "An access key of S3 would raise the revision.");

        static string Encode(object part) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part));
    }

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
        {
            await Task.Delay(10, _deadline.Token);
        }
    }

    /// <summary>Returns all answers, without that to the last command, which closes the connection.</summary>
    private async Task<string> AskRedisAsync(string lines)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _redisPort, _deadline.Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{lines}\r\nQUIT\r\n"), _deadline.Token);
        using var reader = new StreamReader(client.GetStream());
        return Regex.Replace(await reader.ReadToEndAsync(_deadline.Token), @"\+OK\r\n$", "");
    }

    private async Task<HttpStatusCode> PostAsync(string path, string json)
    {
        using var content = new StringContent(json);
        using var response = await _http.PostAsync($"{_url}/v3/{path}", content, _deadline.Token);
        return response.StatusCode;
    }
}

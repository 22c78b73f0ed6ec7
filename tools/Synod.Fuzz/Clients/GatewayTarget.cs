using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Synod.Fuzz.Nodes;
using Synod.Hosting.Http;

namespace Synod.Fuzz.Clients;

/// <summary>Requests of the JSON gateway. Each part of the input is a route, a space and a body.</summary>
internal sealed class GatewayTarget : FuzzTarget
{
    /// <summary>The status 500 alone is no finding: as in etcd, refusals with the code 2 have it too.</summary>
    public const string InternalError = @"code"":13\b";

    private const int RequestsMax = 8;

    /// <summary>The client of such a route disconnects after a few steps, because the call need not end.</summary>
    private static readonly string[] Waiting = ["watch", "lock/lock", "election/campaign", "election/observe"];

    /// <summary>Requests on keys, leases and elections. Several of them in a line depend on each other.</summary>
    public static readonly string[] KeyScripts =
    [
        """kv/put {"key":"aw==","value":"dg==","prev_kv":true}|kv/compaction {"revision":2,"physical":true}""",
        """kv/range {"key":"AA==","rangeEnd":"AA==","limit":"5","sort_order":"DESCEND","sort_target":3,"x":"""
            + """[1.5e3,null]}""",
        """kv/txn {"compare":[{"key":"aw==","target":"MOD","mod_revision":9007199254740993}],"success":"""
            + """[{"request_put":{"key":"\u0061w=="}}],"failure":"""
            + """[{"request_txn":{"success":[{"request_delete_range":{"key":"aw=="}}]}}]}""",
        """lease/grant {"TTL":60,"ID":7}|lease/keepalive {"ID":7} {"ID":"8"}|lease/timetolive {"ID":7,"keys":true}"""
            + """|lease/revoke {"ID":7}""",
        """watch {"create_request":{"key":"aw==","start_revision":1,"filters":["NOPUT",1],"watch_id":3}}"""
            + """{"progress_request":{}}{"cancel_request":{"watch_id":3}}""",
        """lease/grant {"TTL":60,"ID":9}|election/campaign {"name":"ZQ==","lease":9,"value":"dg=="}"""
            + """|election/proclaim {"leader":{"name":"ZQ==","key":"ZS85","rev":2,"lease":9}}"""
            + """|lock/unlock {"key":"ZS85"}""",
    ];

    private static readonly string[] ClusterScripts =
    [
        """auth/role/add {"name":"r"}|auth/role/grant {"name":"r","perm":{"permType":"READ","key":"aw=="}}"""
            + """|auth/user/add {"name":"u","options":{"no_password":true}}|auth/user/grant {"user":"u","role":"r"}""",
        """maintenance/alarm {"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}|maintenance/hashkv {"revision":1}""",
        """cluster/member/update {"ID":"18446744073709551615","peerURLs":["http://n.invalid:1"]}"""
            + """|cluster/member/list """,
    ];

    public override string Name => "gateway";

    public override string[] Assemblies => ["Synod.Api.Etcd"];

    public override IEnumerable<string> Words =>
    [
        "\\ud800", "\\u0000", "null", "1e400", "-0", "0.5", "-9223372036854775808", "9223372036854775807", "[]", "{}",
        "\"NaN\"", "true", "\"lease\":", "\"range_end\":", "\"ignore_value\":true,", "\"count_only\":true,",
    ];

    public static byte[] SeedOf(string script) => Parts.Join(script.Split('|').Select(Encoding.UTF8.GetBytes));

    public override IEnumerable<byte[]> Seeds() => KeyScripts.Concat(ClusterScripts).Select(SeedOf);

    protected override bool Run(byte[] input)
    {
        using var server = new EtcdServer();
        var isAccepted = false;
        foreach (var request in Parts.Split(input, RequestsMax))
        {
            if (Array.IndexOf(request, (byte)' ') is >= 0 and var space)
            {
                isAccepted |= Serve(server, Encoding.Latin1.GetString(request, 0, space), request[space..]) == 200;
            }
        }
        server.Log.ThrowIfAny();
        return isAccepted;
    }

    private static int Serve(EtcdServer server, string route, byte[] body)
    {
        using var gone = new CancellationTokenSource();
        var (exchange, answer) = (new HttpExchange(), new MemoryStream());
        var http = exchange.Http;
        (http.Request.Method, http.Request.Path, http.Response.Body) = ("POST", new PathString("/v3/" + route), answer);
        http.RequestAborted = gone.Token;
        http.Features.Set<IRequestBodyPipeFeature>(new Body(PipeReader.Create(new PieceStream(Pieces(body)))));
        if (server.Services.Requests.TryServe(exchange) is not { } serving)
        {
            return 404;
        }
        if (Waiting.Contains(route))
        {
            var steps = 0;
            server.Node.RunUntil(() => serving.IsCompleted || ++steps > 4, route);
            gone.Cancel();
        }
        server.Node.Await(serving, route);
        server.Log.ThrowIfAny();
        var text = Encoding.UTF8.GetString(answer.ToArray());
        Require(!Regex.IsMatch(text, InternalError), text);
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            JsonDocument.Parse(line, new JsonDocumentOptions { MaxDepth = InputBytesMax }).Dispose();
        }
        return http.Response.StatusCode;
    }

    private sealed record Body(PipeReader Reader) : IRequestBodyPipeFeature;
}

using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Http;
using Synod.Hosting.Security;

namespace Synod.Simulator.Growth.Suites;

/// <summary>Calls etcd's API at the place where Kestrel would. A method has a name such as <c>KV.Put</c>.</summary>
internal sealed class GrpcClient
{
    private readonly MeteredCluster _cluster;
    private readonly RequestDispatcher _requests;
    private readonly Dictionary<string, string> _paths;

    private GrpcClient(MeteredCluster cluster, HttpHost host)
    {
        var node = cluster.Entry.Keys.Service;
        var passwords = new AuthenticationOptions { BcryptCost = AuthenticationOptions.BcryptCostMin };
        var users = new Authenticator(node, passwords, cluster.Time, NullLogger.Instance);
        var services = new ApiServices(node, users, new EtcdApiOptions(), host, NullLogger.Instance);
        _cluster = cluster;
        _requests = services.Requests;
        _paths = services.Methods.ToDictionary(
            static method => $"{method.Service.Name.Split('.')[^1]}.{method.Name}", static method => method.Path);
    }

    public IEnumerable<string> Methods => _paths.Keys;

    public string? Token { get; set; }

    /// <summary>The host never listens. The services take only its clock and its meters.</summary>
    public static async Task<GrpcClient> CreateAsync(MeteredCluster cluster)
    {
        HttpHost host;
        using (ExecutionContext.SuppressFlow()) // Its thread for the metrics of .NET is no part of the world.
        {
            host = new HttpHost(new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance, cluster.Time);
        }
        await using (host)
        {
            return new GrpcClient(cluster, host);
        }
    }

    /// <summary>Waits for the end of a call, and returns its first answer.</summary>
    public async Task<byte[]> CallAsync(string method, IMessage request)
    {
        using var answers = new MemoryStream();
        if (await ServeAsync(method, [request], answers, default) is { } error)
        {
            throw new InvalidOperationException($"{method}: {error}");
        }
        return MessagesIn(answers).First().ToArray();
    }

    /// <summary>Cancels a stream after so many answers.</summary>
    public async Task StreamAsync(string method, IMessage request, int count)
    {
        using var answers = new MemoryStream();
        using var cancellation = new CancellationTokenSource();
        var served = ServeAsync(method, [request], answers, cancellation.Token);
        await _cluster.UntilAsync(() => MessagesIn(answers).Count() >= count);
        await cancellation.CancelAsync();
        await served;
    }

    /// <summary>Opens watchers that stay.</summary>
    public Task WatchAsync(IMessage[] requests)
    {
        var answers = new MemoryStream();
        _ = ServeAsync("Watch.Watch", requests, answers, default);
        return _cluster.UntilAsync(() => MessagesIn(answers).Count() >= requests.Length);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> MessagesIn(MemoryStream body)
    {
        for (var rest = body.GetBuffer().AsMemory(0, (int)body.Length); !rest.IsEmpty;)
        {
            var end = GrpcFrame.PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(rest.Span[1..]);
            if (end > rest.Length)
            {
                yield break;
            }
            yield return rest[GrpcFrame.PrefixBytes..end];
            rest = rest[end..];
        }
    }

    private static byte[] FrameOf(IMessage request)
    {
        byte[] frame = [.. new byte[GrpcFrame.PrefixBytes], .. request.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - GrpcFrame.PrefixBytes);
        return frame;
    }

    /// <returns>The error, or null.</returns>
    private async Task<string?> ServeAsync(string method, IMessage[] requests, Stream answers, CancellationToken end)
    {
        var exchange = new HttpExchange();
        var http = exchange.Http;
        http.Request.Method = HttpMethods.Post;
        http.Request.Protocol = HttpProtocol.Http2;
        http.Request.ContentType = "application/grpc";
        http.Request.Path = _paths[method];
        http.Request.Headers["token"] = Token;
        http.Request.Body = new MemoryStream([.. requests.SelectMany(FrameOf)]);
        http.Response.Body = answers;
        http.RequestAborted = end;
        http.Features.Set<IHttpResponseTrailersFeature>(new TrailersFeature { Trailers = http.Response.Headers });
        await _requests.TryServe(exchange)!;
        await http.Response.BodyWriter.CompleteAsync();
        return http.Response.Headers.GrpcStatus == "0" ? null : $"{http.Response.Headers.GrpcMessage}";
    }

    private sealed class TrailersFeature : IHttpResponseTrailersFeature
    {
        public required IHeaderDictionary Trailers { get; set; }
    }
}

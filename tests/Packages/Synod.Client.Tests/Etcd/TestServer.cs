using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Synod.Protocol.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>
/// A gRPC server on a free loopback port. It answers a few etcd requests with constants, unless a test has a handler.
/// </summary>
internal sealed class TestServer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private int _requests;
    private int _puts;

    private TestServer(WebApplication app, Uri endpoint)
    {
        _app = app;
        Endpoint = endpoint;
    }

    public Uri Endpoint { get; }

    public int Requests => _requests;

    public int Puts => _puts;

    /// <summary>Replaces the page of the start for later requests.</summary>
    public string? LaterPage { get; set; }

    /// <param name="handler">Returns true if it answered the request, false for the default response.</param>
    /// <param name="page">The answer to each GET of HTTP/1.1; null if the server speaks only HTTP/2.</param>
    public static async Task<TestServer> StartAsync(Func<HttpContext, Task<bool>>? handler = null, string? page = null)
    {
        TestServer? self = null;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(options =>
        {
            options.Limits.Http2.MaxStreamsPerConnection = 1000;
            // The initial windows of the HTTP/2 specification: long requests must wait for window updates.
            options.Limits.Http2.InitialConnectionWindowSize = 65_535;
            options.Limits.Http2.InitialStreamWindowSize = 65_535;
            options.Listen(IPAddress.Loopback, 0, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.Use(next => page is null
                    ? next
                    : connection => AnswerPageAsync(connection, self?.LaterPage ?? page, next));
            });
        });
        var app = builder.Build();
        app.Run(async context =>
        {
            Interlocked.Increment(ref self!._requests);
            if (handler is null || !await handler(context))
            {
                await self.AnswerAsync(context);
            }
        });
        await app.StartAsync();
        var address = app.Services.GetRequiredService<IServer>().Features
            .Get<IServerAddressesFeature>()!.Addresses.Single();
        self = new TestServer(app, new Uri(address));
        return self;
    }

    /// <summary>Without TLS, Kestrel speaks only one version of HTTP on a port.</summary>
    private static async Task AnswerPageAsync(ConnectionContext connection, string page, ConnectionDelegate next)
    {
        var first = (await connection.Transport.Input.ReadAsync()).Buffer;
        var isGet = first.FirstSpan is [(byte)'G', ..];
        connection.Transport.Input.AdvanceTo(first.Start);
        if (!isGet)
        {
            await next(connection);
            return;
        }
        await connection.Transport.Output.WriteAsync(System.Text.Encoding.ASCII.GetBytes(
            $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {page.Length}\r\n\r\n{page}"));
    }

    /// <summary>An endpoint that refuses connections.</summary>
    public static Uri Closed() => new($"http://127.0.0.1:{TestPorts.Take()}");

    public static async Task<byte[]> ReadMessageAsync(HttpContext context)
    {
        var prefix = new byte[5];
        await context.Request.Body.ReadExactlyAsync(prefix);
        var message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
        await context.Request.Body.ReadExactlyAsync(message);
        return message;
    }

    public static async Task SendAsync(HttpContext context, IMessage message)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "application/grpc";
        }
        var body = message.ToByteArray();
        var prefix = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), body.Length);
        await context.Response.Body.WriteAsync((byte[])[.. prefix, .. body]);
        await context.Response.Body.FlushAsync();
    }

    public static void End(HttpContext context, int status = 0, string? message = null)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.ContentType = "application/grpc";
        }
        context.Response.AppendTrailer("grpc-status", status.ToString(CultureInfo.InvariantCulture));
        if (message is not null)
        {
            context.Response.AppendTrailer("grpc-message", Uri.EscapeDataString(message));
        }
    }

    /// <summary>A handler that reads the request and refuses it.</summary>
    public static Func<HttpContext, Task<bool>> Refusing(int status, string message) => async context =>
    {
        await ReadMessageAsync(context);
        End(context, status, message);
        return true;
    };

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var message = await ReadMessageAsync(context);
        var header = new ResponseHeader { ClusterId = 1, MemberId = 7, Revision = 5, RaftTerm = 2 };
        switch (context.Request.Path.Value)
        {
            case "/etcdserverpb.KV/Put":
                Interlocked.Increment(ref _puts);
                await SendAsync(context, new PutResponse { Header = header });
                break;
            case "/etcdserverpb.KV/DeleteRange":
                await SendAsync(context, new DeleteRangeResponse { Header = header, Deleted = 2 });
                break;
            case "/etcdserverpb.KV/Range":
                var range = RangeRequest.Parser.ParseFrom(message);
                var pair = new Protocol.Etcd.KeyValue
                {
                    Key = range.Key,
                    Value = ByteString.CopyFromUtf8("value"),
                    ModRevision = 4,
                    Version = 1
                };
                await SendAsync(context, new RangeResponse { Header = header, Count = 1, Kvs = { pair } });
                break;
            case "/etcdserverpb.Maintenance/Status":
                await SendAsync(context, new StatusResponse
                {
                    Header = header,
                    Version = "3.4.0",
                    Leader = 7,
                    RaftIndex = 9,
                    DbSize = 2048
                });
                break;
            case "/etcdserverpb.Cluster/MemberList":
                await SendAsync(context,
                    new MemberListResponse { Header = header, Members = { new Member { ID = 7, Name = "n1" } } });
                break;
            default:
                End(context, 12, "unknown method");
                return;
        }
        End(context);
    }
}
